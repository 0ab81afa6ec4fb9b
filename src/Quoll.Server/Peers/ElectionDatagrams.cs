using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Logging;
using Quoll.Core;
using Quoll.Protocol;
using Quoll.Server.Config;
using Quoll.Server.Loop;
using Member = Quoll.Core.Quorum.Member;

namespace Quoll.Server.Peers;

/// <summary>
/// The datagrams by which servers elect a leader with <c>electionAlg=0</c>. As in Apache's server, they are sent to the UDP port with the
/// number of the quorum port. The peer receives one datagram at a time; others wait in the socket, and are lost when its buffer is full.
/// </summary>
internal sealed class ElectionDatagrams(QuorumSettings settings, PeerLoop loop, NameMemory names, ILogger logger) : IElectionPort
{
    private const int MaxDatagram = 65536;

    /// <summary>The interval (ms) at which the peer runs during an election, so that its time advances between two answers.</summary>
    private const int WakeEvery = 25;

    /// <summary>
    /// The peer runs at this interval until so many ms after its last question: longer than the pause between two rounds.
    /// </summary>
    private const int AwakeFor = 3_000;

    /// <summary>The interval (ms) at which names are looked up, so that their addresses are recent when name servers fail.</summary>
    private const int LookUpEvery = 60_000;

    private readonly List<Socket> _sockets = [];
    private readonly CancellationTokenSource _stop = new();
    private readonly HashSet<long> _unreachable = [];
    private readonly Lock _gate = new();
    private Timer? _wake;
    private Timer? _lookUp;
    private Instant _lastQuestion;

    /// <summary>Opens the port.</summary>
    /// <param name="address">The address to listen on; null for every address.</param>
    /// <param name="port">The port's number.</param>
    /// <exception cref="SocketException">The port can't be opened.</exception>
    public void Open(IPAddress? address, int port)
    {
        address ??= Socket.OSSupportsIPv6 ? IPAddress.IPv6Any : IPAddress.Any;
        var at = new IPEndPoint(address, port);
        if (_sockets.Exists(open => at.Equals(open.LocalEndPoint)))
            return;
        var socket = new Socket(address.AddressFamily, SocketType.Dgram, ProtocolType.Udp);
        _sockets.Add(socket);
        if (address.Equals(IPAddress.IPv6Any))
            socket.DualMode = true;
        try
        {
            socket.Bind(at);
        }
        catch (SocketException e)
        {
            throw new SocketException((int)e.SocketErrorCode, $"{at}: {e.Message}");
        }
    }

    public void Start()
    {
        lock (_gate)
        {
            _lastQuestion = PeerLoop.Now;
            _wake = new Timer(_ => Wake(), null, WakeEvery, WakeEvery);
        }

        _lookUp = new Timer(_ => LookUp(), null, LookUpEvery, LookUpEvery);
        foreach (var socket in _sockets)
            _ = ReceiveAsync(socket);
    }

    public void TakeMembers(IEnumerable<Member> members)
    {
        // With this election, the ensemble configuration comes from the configuration file alone.
    }

    public void Take(in PeerEffect effect, ReadOnlySpan<byte> bytes)
    {
        if (effect.Kind == PeerEffectKind.Ask)
        {
            lock (_gate)
            {
                _lastQuestion = PeerLoop.Now;
                _wake?.Change(WakeEvery, WakeEvery);
            }

            _ = AskAsync(settings.Ensemble!.Members[effect.Server], bytes.ToArray());
        }
        else if (effect.Kind == PeerEffectKind.Answer)
        {
            _ = AnswerAsync((Sender)effect.Asker!, bytes.ToArray());
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        if (_wake is not null)
            await _wake.DisposeAsync();
        if (_lookUp is not null)
            await _lookUp.DisposeAsync();
        foreach (var socket in _sockets)
            socket.Dispose();
    }

    private void LookUp()
    {
        foreach (var address in settings.Ensemble!.Members.Values.SelectMany(member => member.Addresses))
            _ = names.RecallAsync(address.Host, _stop.Token);
    }

    private void Wake()
    {
        lock (_gate)
        {
            if (PeerLoop.Now - _lastQuestion > AwakeFor)
                _wake!.Change(Timeout.Infinite, Timeout.Infinite);
        }

        loop.Post(_ => { });
    }

    private async Task ReceiveAsync(Socket socket)
    {
        var buffer = new byte[MaxDatagram];
        var any = new IPEndPoint(socket.AddressFamily == AddressFamily.InterNetwork ? IPAddress.Any : IPAddress.IPv6Any, 0);
        while (true)
        {
            try
            {
                var received = await socket.ReceiveFromAsync(buffer, SocketFlags.None, any, _stop.Token);
                var sender = new Sender(socket, received.RemoteEndPoint);
                await loop.PostAsync(peer => peer.OnDatagram(buffer.AsSpan(0, received.ReceivedBytes), sender));
            }
            catch (Exception e) when (e is OperationCanceledException or ObjectDisposedException)
            {
                return;   // the server stops
            }
            catch (SocketException e)
            {
                logger.DatagramNotReceived(e.Message);   // an earlier datagram could not be delivered
            }
        }
    }

    // Sends the question to each address of the server: any of them may answer.
    private async Task AskAsync(Member member, byte[] question)
    {
        // The loop calls this in the middle of a step: continue on another thread, to not delay it.
        await Task.Yield();
        string? why = null;
        var sent = false;
        foreach (var address in member.Addresses)
        {
            try
            {
                // A round of the election is too short to wait for name servers.
                var found = await names.RecallAsync(address.Host, _stop.Token);
                if (found.Length == 0)
                    why = $"the name {address.Host} can't be resolved";
                foreach (var at in found)
                    sent |= await SendAsync(at, address.QuorumPort, question);
            }
            catch (SocketException e)
            {
                why = $"{address.Host}:{address.QuorumPort}: {e.Message}";
            }
            catch (Exception e) when (e is OperationCanceledException or ObjectDisposedException)
            {
                return;   // the server stops
            }
        }

        if (!_stop.IsCancellationRequested)
            OnAsked(member.Id, sent ? null : why
                ?? $"{member.Addresses[0].Host} has no address of the IP version (IPv4 or IPv6) that this server uses");
    }

    private async Task<bool> SendAsync(IPAddress to, int port, byte[] question)
    {
        var socket = _sockets.Find(socket => socket.AddressFamily == to.AddressFamily || socket.DualMode);
        if (socket is null)
            return false;
        await socket.SendToAsync(question, SocketFlags.None, new IPEndPoint(to, port), _stop.Token);
        return true;
    }

    // Logs only the first of several failures in a row.
    private void OnAsked(long server, string? why)
    {
        bool isNew;
        lock (_gate)
        {
            isNew = why is null ? !_unreachable.Remove(server) : _unreachable.Add(server);
        }

        if (why is not null && isNew)
            logger.PeerNotReached(server, why);
    }

    private async Task AnswerAsync(Sender to, byte[] answer)
    {
        await Task.Yield();
        try
        {
            await to.Socket.SendToAsync(answer, SocketFlags.None, to.Address, _stop.Token);
        }
        catch (SocketException e)
        {
            logger.DatagramNotSent(to.Address.ToString() ?? "", e.Message);
        }
        catch (Exception e) when (e is OperationCanceledException or ObjectDisposedException)
        {
            // The server stops.
        }
    }

    /// <summary>The sender of a datagram, and the local socket that received it.</summary>
    private sealed record Sender(Socket Socket, EndPoint Address)
    {
        public override string ToString() => Address.ToString() ?? "";
    }
}

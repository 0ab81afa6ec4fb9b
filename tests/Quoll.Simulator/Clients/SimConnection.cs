using System.Buffers.Binary;
using Quoll.Protocol;

namespace Quoll.Simulator.Clients;

/// <summary>The state of a server and of the ensemble when the server answered a ConnectRequest.</summary>
internal sealed record Greeting(long Epoch, long Committed, bool IsReadOnly);

/// <summary>
/// A client's connection to a server. Bytes take time, and arrive in order each way. On a slow line they go one after the other, and the
/// server reads no more requests while too many of its bytes wait, as the real host does.
/// </summary>
internal sealed class SimConnection(Simulation simulation, SimServer server, ISimClient client)
{
    /// <summary>In bytes; the real host allows a megabyte.</summary>
    private const int MaxWaiting = 1_000;

    private readonly int _life = server.Life;
    private readonly long _rate = simulation.Traits.SlowLines && simulation.Chance(0.5) ? simulation.Between(2, 40) : 0;   // bytes a ms
    private readonly Checks.SessionPromises.Line _promises = simulation.Ledger.Promises.Watch(server);
    private readonly List<byte> _inbox = [];
    private readonly Queue<(byte[] Frame, Action<SimServer> OnTaken)> _requests = new();
    private Core.Requests.Client? _peer;
    private long _lastUp;
    private long _lastDown;
    private long _lineIsFree;
    private int _waiting;
    private bool _answered;   // the first frame has no header
    private bool _closing;    // by the server
    private bool _left;       // the client has left, and the server knows it
    private bool _ended;      // the server has handled that
    private bool _closed;

    /// <summary>False once the server has stopped. The client is not notified.</summary>
    public bool IsAlive => server.Life == _life;

    /// <summary>No reply is on its way on a slow line.</summary>
    public bool IsIdle => _waiting == 0;

    /// <summary>The leader has logged a later attempt to resume the session, for example a delayed one.</summary>
    public bool IsReplaced => _peer is { HasSessionMoved: true };

    public long Server => server.Id;

    /// <summary>Null until the server has answered the ConnectRequest.</summary>
    public Greeting? Greeted { get; private set; }

    private bool IsFull => _waiting > MaxWaiting && !_left;

    // The ledger learns of a commit when it is sent or applied. An only voter may have done neither yet.
    private long Committed =>
        Math.Max(simulation.Ledger.LastCommitted, simulation.IsQuorum([server.Id]) ? server.Mirror.LastSynced : 0);

    public void Connect(byte[] request) => Up(() =>
    {
        _peer = server.Peer!.OnConnected("10.0.0.1", this);
        _requests.Enqueue((request, _ => { }));
        Feed();
    });

    /// <param name="frame">A request.</param>
    /// <param name="onArrival">Called when the request arrives at the server.</param>
    /// <param name="onTaken">Called when the server accepts the request, which may have to wait before.</param>
    public void Send(byte[] frame, Action<SimServer> onArrival, Action<SimServer> onTaken)
    {
        _promises.OnSent(frame);
        Up(Arrive, () => TryRead(frame, onArrival, onTaken));

        void Arrive()
        {
            onArrival(server);
            _requests.Enqueue((frame, onTaken));
            Feed();
        }
    }

    /// <summary>The client closes the connection. Requests under way may still arrive; replies under way are lost.</summary>
    public void Close()
    {
        if (_closed)
            return;
        Up(() =>
        {
            // The client left before it sent a ConnectRequest, so the server does not know the connection.
            if (_peer is null)
                return;
            _left = true;
            NotifyCapacity();
            Feed();
        });
        _closed = true;
    }

    /// <summary>The client gives the connection up, and the server does not learn of that.</summary>
    public void Abandon()
    {
        _closed = true;

        // The real host lets TCP give a paused connection up after the session's timeout.
        if (simulation.Traits.RateLimit > 0 && _peer is { SessionTimeout: > 0 and var timeout })
            simulation.After(timeout * 1000L, DropPausedRequests);
    }

    private void DropPausedRequests()
    {
        if (_peer!.Pace is not null)
            _requests.Clear();
    }

    /// <summary>Passes received requests to the server while it accepts them. The others wait.</summary>
    public void Feed()
    {
        while (!_closing && _requests.TryPeek(out var request))
        {
            if (IsFull || !server.Peer!.Accepts(_peer!))
            {
                server.Park(this);
                return;
            }

            _requests.Dequeue();
            request.OnTaken(server);
            server.Peer.OnFrame(_peer!, request.Frame);
        }

        if (!_left || _ended)
            return;
        _ended = true;
        server.Peer!.OnClosed(_peer!);
    }

    /// <summary>The server sends bytes to the client.</summary>
    public void OnSent(byte[] bytes)
    {
        CheckCommitted(bytes);

        // A reply to a closed socket causes a reset, which discards the requests that wait for the rate limit.
        if (_left)
            DropPausedRequests();

        // Before the first change of its epoch, an Apache leader has the zxid E|0 in its replies.
        // It keeps no connection of an earlier epoch.
        var actsAsApache = simulation.Traits.NumbersAsApache && Greeted!.Epoch == server.Peer?.LeadsInEpoch;
        var least = actsAsApache ? Zxid.OfEpoch(Greeted!.Epoch).Value : 0;
        if (_rate > 0)
            Wait(bytes.Length);
        Down(() => Take(bytes, least));
    }

    // Each reply and event shows a committed transaction (I12), except those of a server without a leader.
    private void CheckCommitted(ReadOnlySpan<byte> bytes)
    {
        for (int length; !bytes.IsEmpty; bytes = bytes[(4 + length)..])
        {
            length = BinaryPrimitives.ReadInt32BigEndian(bytes);
            if (Greeted is null)
                Greeted = new Greeting(server.Mirror.Epoch, Committed, bytes[3 + length] == 1);
            else if (!Greeted.IsReadOnly && BinaryPrimitives.ReadInt64BigEndian(bytes[8..]) is > 0 and var zxid)
                simulation.Ledger.OnCommitted(server.Id, zxid, "shows a client");
        }
    }

    private bool TryRead(byte[] frame, Action<SimServer> onArrival, Action<SimServer> onTaken)
    {
        if (_peer is null || _closing || _left || IsFull || _requests.Count > 0 || server.TryRead(_peer, frame) is not { } answer)
            return false;
        onArrival(server);
        onTaken(server);
        OnSent(answer);
        return true;
    }

    private void Wait(int bytes)
    {
        _waiting += bytes;
        _lineIsFree = Math.Max(_lineIsFree, simulation.Now) + (bytes * 1000 / _rate);
        simulation.After(_lineIsFree - simulation.Now, () =>
        {
            _waiting -= bytes;
            if (!IsAlive)
                return;
            server.Do(peer =>
            {
                peer.OnClientMoved(_peer!);
                NotifyCapacity();
            });
        });
        _peer!.IsFull = IsFull;
    }

    private void NotifyCapacity()
    {
        if (_peer!.IsFull == IsFull)
            return;
        _peer.IsFull = IsFull;
        if (!IsFull)
            server.Peer!.OnClientCapacity(_peer);
    }

    private void Take(byte[] bytes, long least)
    {
        _inbox.AddRange(bytes);
        while (!_closed && _inbox.Count >= 4 && _inbox.Count - 4 >= Length())
        {
            var frame = _inbox.GetRange(4, Length()).ToArray();
            _inbox.RemoveRange(0, 4 + frame.Length);
            if (_answered && BinaryPrimitives.ReadInt32BigEndian(frame) != ReservedXid.Notification
                && BinaryPrimitives.ReadInt64BigEndian(frame.AsSpan(4)) is >= 0 and var zxid && zxid < least)
                BinaryPrimitives.WriteInt64BigEndian(frame.AsSpan(4), least);
            _answered = true;
            _promises.OnReceived(frame);
            client.OnFrame(frame);
        }
    }

    /// <summary>The server closes the connection.</summary>
    public void OnClosed()
    {
        _closing = true;
        Down(() =>
        {
            Close();
            client.OnLost(this);
        });
    }

    private int Length() => BinaryPrimitives.ReadInt32BigEndian(System.Runtime.InteropServices.CollectionsMarshal.AsSpan(_inbox));

    // What arrives is a step of the server, unless it is done between two steps.
    private void Up(Action what, Func<bool>? tryBetween = null)
    {
        if (_closed)
            return;
        _lastUp = Math.Max(_lastUp + 1, simulation.Now + simulation.Between(20, 500));
        simulation.After(_lastUp - simulation.Now, () =>
        {
            if (IsAlive && tryBetween?.Invoke() != true)
                server.Do(_ => what());
        });
    }

    private void Down(Action what)
    {
        var leavesAt = Math.Max(Math.Max(_lineIsFree, server.BusyUntil), simulation.Now);
        _lastDown = Math.Max(_lastDown + 1, leavesAt + simulation.Between(20, 500));
        simulation.After(_lastDown - simulation.Now, () =>
        {
            if (!_closed)
                what();
        });
    }
}

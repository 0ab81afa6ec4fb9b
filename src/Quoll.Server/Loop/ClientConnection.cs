using System.Buffers.Binary;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Quoll.Core;
using Quoll.Core.Access;
using Quoll.Core.Clients;
using Quoll.Core.Requests;
using Quoll.Hosting.Clients;
using Quoll.Protocol;
using Quoll.Protocol.Platform;
using Quoll.Protocol.Sasl;
using Quoll.Server.Tls;

namespace Quoll.Server.Loop;

/// <summary>A client's connection to the real server. Its transport reports events to the loop, on any thread.</summary>
internal abstract class ClientConnection(ConnectionContext context, PeerLoop loop, string address)
    : ClientChannel(loop.Clients)
{
    /// <summary>Bytes of a frame's length, the request's number, and its operation.</summary>
    private const int HeaderLength = 3 * sizeof(int);

    private RequestMeter _meter = new((uint)Guid.NewGuid().GetHashCode());

    /// <summary>
    /// The subject of the client's certificate; null if it has shown none, or one without a subject. With Apache's server, all owners of
    /// such certificates have the same identity.
    /// </summary>
    public string? Subject { get; } = (context as SecureConnection)?.Subject;

    public bool IsSecure { get; } = context is SecureConnection;

    /// <summary>The bytes that the end of this connection frees in <see cref="MemoryPart.Connections"/>.</summary>
    public virtual long CountedBytes => MemoryAccount.OfConnection + ((context as SecureConnection)?.CountedBytes ?? 0);

    /// <summary>The identities of a user who has signed in by HTTP; null for other clients.</summary>
    public ProvedIdentity[]? Identities { get; init; }

    /// <summary>The client's login by Kerberos; null before it begins one.</summary>
    public KerberosServerLogin? Login { get; set; }

    public System.Net.EndPoint? RemoteEndPoint => context.RemoteEndPoint;

    public double RequestsPerSecond => _meter.RateAt(RequestMeter.Now);

    /// <summary>Null for a connection within the process.</summary>
    public Socket? Socket => context.Tcp?.Socket;

    protected override bool HasUnseenEnd => context.Tcp is { HasReceivedEnd: true };

    protected PeerLoop Loop => loop;

    protected ConnectionContext Context => context;

    // A client that has closed its session may leave before the sending thread returns, and must not count any longer.
    protected bool OwesReplies => State <= ChannelState.Closing && (Client is { State: ClientState.Closed }
        ? Replies.Waiting > 0
        : this is { HasSentAll: true } or { HasUnanswered: true } or { Replies.IsIdle: false }
            or { Awaits: not Awaiting.Bytes });

    /// <summary>The caller runs the loop afterwards.</summary>
    public override void Report(ChannelEvent what) => loop.Enqueue(new Input(InputKind.Client, this, (long)what));

    public override Core.Clients.Client Connect(QuorumPeer peer)
    {
        var client = peer.OnConnected(address, this, Subject);
        client.Identities = Identities ?? client.Identities;
        SetOption(socket => socket.LimitUnsentBytes());
        return client;
    }

    public override void OnRequest(ReadOnlySpan<byte> frame)
    {
        var now = RequestMeter.Now;
        _meter.Advance(now);
        loop.Samples.Advance(now);
        var shift = loop.Samples.Shift;
        if (_meter.Count(shift))
            loop.Samples.Add(new RequestSample(now, Client!.SessionId, address, 1 << shift), frame);
    }

    // If the client's machine dies, its queued requests would renew its session for the 15 minutes that TCP tries.
    public override void OnPaused() => SetOption(socket => socket.LimitRetransmissions(Client!.SessionTimeout));

    protected override bool TryEndSending()
    {
        context.Tcp?.Shutdown(SocketShutdown.Send);
        return context.Tcp is not null;
    }

    protected void Post(ChannelEvent what) => loop.Post(new Input(InputKind.Client, this, (long)what));

    // True for a few whole frames that all are reads. Only those can be answered beside other connections' reads.
    protected bool IsOnlyReads()
    {
        var bytes = Arrived.Bytes;
        for (var frames = 0; Client is not null && bytes.Length >= HeaderLength; frames++)
        {
            var length = BinaryPrimitives.ReadInt32BigEndian(bytes);
            var op = (OpCode)BinaryPrimitives.ReadInt32BigEndian(bytes[(2 * sizeof(int))..]);
            var isValid = length >= 2 * sizeof(int) && length <= loop.Clients.Options.MaxFrame;
            if (!isValid || frames == FramesAtOnce || !SharedReads.MayAnswer(op))
                return false;
            if (length > bytes.Length - sizeof(int))
                return frames > 0;
            bytes = bytes[(sizeof(int) + length)..];
        }

        return Client is not null;
    }

    private void SetOption(Action<Socket> set)
    {
        try
        {
            if (Socket is { } socket)
                set(socket);
        }
        catch (Exception e) when (e is ObjectDisposedException or SocketException)
        {
            // The socket has closed, so the next reply ends the connection.
        }
    }
}

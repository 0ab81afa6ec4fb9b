using System.Net.Sockets;
using Quoll.Core;
using Quoll.Protocol.Platform;

namespace Quoll.Server.Loop;

/// <summary>
/// Knows the connections whose replies wait. When the budget for replies is short, it closes those whose clients have
/// taken nothing for the longest time.
/// </summary>
internal sealed class StalledReaders(ReplyMemory memory)
{
    /// <summary>While reads wait for room, a client must take <see cref="MinTaken"/> bytes in this time (ms).</summary>
    private const int Patience = 2_000;

    private const int MinTaken = 32 * 1024;
    private const int LookEveryMs = 200;

    /// <summary>For each, the bytes that its client had acknowledged when the server last saw progress.</summary>
    private readonly Dictionary<ClientConnection, long> _behind = [];
    private Instant _nextLook;

    /// <summary>The replies of a connection have changed.</summary>
    public void Look(ClientConnection connection)
    {
        var isBehind = connection.HasWaitingReplies;
        if (isBehind == connection.IsBehind)
            return;
        connection.IsBehind = isBehind;
        if (isBehind && _behind.TryAdd(connection, 0))
            connection.WaitsSince = PeerLoop.Now;
        else
            _behind.Remove(connection);
    }

    /// <summary>Reads wait for room.</summary>
    public void CloseOverdue()
    {
        var now = PeerLoop.Now;
        if (now < _nextLook)
            return;
        _nextLook = now + LookEveryMs;
        foreach (var (connection, before) in _behind.ToList())
        {
            if (Acknowledged(connection.Socket) is var taken && taken - before >= MinTaken)
                (_behind[connection], connection.WaitsSince) = (taken, now);
            else if (now - connection.WaitsSince > Patience)
                Close(connection);
        }
    }

    /// <summary>Events cannot wait for room, so neither can this.</summary>
    public void KeepHardLimit()
    {
        while (memory.IsOverHardLimit && _behind.Keys.MinBy(each => each.WaitsSince.Milliseconds) is { } slowest)
            Close(slowest);
    }

    // Linux reports room only when a third of a socket's megabytes is free. Its TCP_INFO shows slower readers.
    private static long Acknowledged(Socket? socket)
    {
        try
        {
            return socket?.AcknowledgedBytes() ?? 0;
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            return 0;   // the connection has ended, so its client takes nothing
        }
    }

    private void Close(ClientConnection connection)
    {
        if (connection.HasWaitingReplies)
            connection.AbortAsTooSlow();
        connection.IsBehind = false;
        _behind.Remove(connection);
    }
}

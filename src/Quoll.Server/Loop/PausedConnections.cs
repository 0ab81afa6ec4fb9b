using System.Net.Sockets;
using Quoll.Core;
using Quoll.Core.Requests;
using Quoll.Protocol.Platform;

namespace Quoll.Server.Loop;

/// <summary>
/// Keeps the connections whose requests wait for the rate limit, so that the turns for other clients do not visit them.
/// Only the thread that has the turn uses it.
/// </summary>
/// <param name="onDue">Called on any thread. It must cause a turn that calls <see cref="LookAgain"/>.</param>
#pragma warning disable CA1001 // The timer fires once, and holds nothing afterwards.
internal sealed class PausedConnections(Action onDue)
#pragma warning restore CA1001
{
    private readonly List<ClientConnection> _paused = [];
    private readonly Timer _timer = new(_ => onDue());
    private Instant? _firesAt;

    /// <summary>The loop must call <see cref="Resume"/>.</summary>
    public bool IsDue { get; private set; }

    /// <summary>Keeps a connection that the peer has not accepted. False if the rate limit is not the cause.</summary>
    public bool TryKeep(ClientConnection connection, Instant now)
    {
        if (!AwaitPause(connection, now))
            return false;
        _paused.Add(connection);
        if (!connection.WasPaused)
            LimitRetransmissions(connection);
        connection.WasPaused = true;
        return true;
    }

    /// <summary>A pause may have ended: its time has come, a connection closes, or the limit has changed.</summary>
    public void LookAgain() => IsDue = _paused.Count > 0;

    /// <summary>Moves the connections whose pauses have ended to a list.</summary>
    public void Resume(List<ClientConnection> into, Instant now)
    {
        (IsDue, _firesAt) = (false, null);
        var kept = 0;
        for (var i = 0; i < _paused.Count; i++)
        {
            if (AwaitPause(_paused[i], now))
                _paused[kept++] = _paused[i];
            else
                into.Add(_paused[i]);
        }

        _paused.RemoveRange(kept, _paused.Count - kept);
    }

    // If the client's machine dies, its queued requests would renew its session for the 15 minutes that TCP tries.
    private static void LimitRetransmissions(ClientConnection connection)
    {
        try
        {
            connection.Socket?.LimitRetransmissions(connection.Client!.SessionTimeout);
        }
        catch (Exception e) when (e is ObjectDisposedException or SocketException)
        {
            // The socket has closed, so the next reply ends the connection.
        }
    }

    private bool AwaitPause(ClientConnection connection, Instant now)
    {
        if (connection.Client is not { State: ClientState.Open, Pace.PausedUntil: var end } || end <= now)
            return false;
        if (_firesAt is not { } set || end < set)
        {
            _firesAt = end;
            _timer.Change(end - now, Timeout.Infinite);
        }

        return true;
    }
}

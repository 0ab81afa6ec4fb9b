using System.Diagnostics;
using Quoll.Core;
using Quoll.Server.Loop;

namespace Quoll.Server.Host;

/// <summary>The waits of a server that stops.</summary>
internal static class Departure
{
    private static readonly TimeSpan Linger = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(2);

    /// <summary>
    /// Returns when the peer has answered its clients, and has handed over. The peer limits that time.
    /// </summary>
    public static Task LeaveAsync(PeerLoop loop)
    {
        loop.Post(peer => peer.BeginStop());
        return UntilAsync(loop, peer => peer.HasLeft, TimeSpan.MaxValue);
    }

    /// <summary>Gives the clients a moment to read their last answers, and to close their connections.</summary>
    public static Task UntilClientsHaveLeftAsync(PeerLoop loop) =>
        UntilAsync(loop, peer => peer.Introspection.ConnectionCount == 0, Linger);

    private static async Task UntilAsync(PeerLoop loop, Func<QuorumPeer, bool> isSo, TimeSpan timeout)
    {
        var clock = Stopwatch.StartNew();
        try
        {
            while (!await loop.AskAsync(isSo) && clock.Elapsed < timeout)
                await Task.Delay(Pause);
        }
        catch (OperationCanceledException)
        {
            // The peer has failed, and sends nothing more.
        }
    }
}

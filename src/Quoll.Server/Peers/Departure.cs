using System.Diagnostics;
using Quoll.Server.Loop;

namespace Quoll.Server.Peers;

/// <summary>The wait of a leader that is being stopped.</summary>
internal static class Departure
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(2);

    public static async Task UntilFollowersAreLevelAsync(PeerLoop loop)
    {
        var clock = Stopwatch.StartNew();
        try
        {
            while (!await loop.AskAsync(peer => peer.TryLeave()) && clock.Elapsed < Timeout)
                await Task.Delay(Pause);
        }
        catch (OperationCanceledException)
        {
            // The peer has failed, and sends nothing more.
        }
    }
}

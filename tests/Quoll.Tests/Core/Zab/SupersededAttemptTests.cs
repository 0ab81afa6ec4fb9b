using Quoll.Core;
using Quoll.Protocol;
using static Quoll.Tests.Core.Zab.KeepingEnsemble;

namespace Quoll.Tests.Core.Zab;

/// <summary>Two attempts to resume a session share one move. Server 3 leads, and server 4 observes.</summary>
public sealed class SupersededAttemptTests
{
    [Theory]
    [InlineData(1, 2, false)]
    [InlineData(1, 3, false)]
    [InlineData(3, 1, false)]
    [InlineData(4, 1, false)]
    [InlineData(4, 1, true)]
    [InlineData(4, 2, true)]
    [InlineData(4, 4, true)]
    [InlineData(1, 4, true)]
    [InlineData(2, 4, true)]
    public void Only_the_later_attempt_keeps_the_session(long first, long second, bool followersServe)
    {
        using var ensemble = Serves(options => options with { FollowersServeObservers = followersServe });
        var original = ensemble.Client(3);
        var before = ensemble[3].Peer.LastProcessed;
        ensemble.HangDisk(1);
        ensemble.HangDisk(2);
        var (earlier, later) = (Resume(first), Resume(second));
        ensemble.RepairDisk(1);
        ensemble.RepairDisk(2);
        ensemble.Run(100);

        Assert.Equal(before.Next, ensemble[3].Peer.LastProcessed);
        Assert.Equal(Quoll.Core.Clients.ClientState.Closed, earlier.Connection.State);
        Assert.Equal(CloseReason.SessionMoved, earlier.Connection.CloseReason);
        Assert.Equal(ErrorCode.Ok, ensemble.Ask(later, Ask.Create("/a")));

        TestClient Resume(long server)
        {
            var client = ensemble[server].Open();
            client.SendConnect(original.Timeout, original.SessionId, original.Password);
            ensemble.Run(0);
            return client;
        }
    }
}

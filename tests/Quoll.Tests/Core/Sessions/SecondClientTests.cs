using Quoll.Protocol;
using Quoll.Tests.Core.Zab;
using static Quoll.Tests.Core.Zab.KeepingEnsemble;

namespace Quoll.Tests.Core.Sessions;

/// <summary>
/// A second client resumes a session that the first still uses. The first would take the session back as soon as its
/// connection closed. Server 3 leads, and server 4 observes.
/// </summary>
public sealed class SecondClientTests
{
    public static MatrixTheoryData<long, bool, bool> Placements => new([1, 2, 3, 4], [true, false], [true, false]);

    [Theory, MemberData(nameof(Placements))]
    public void The_first_client_stays_connected_until_the_second_has_closed_the_session(
        long server, bool keepsConnections, bool followersServe)
    {
        using var ensemble = Serves(options =>
            options with { KeepsConnections = keepsConnections, FollowersServeObservers = followersServe });
        for (var other = 1; other <= 4; other++)
        {
            var first = ensemble.Client(server);
            Assert.Equal(ErrorCode.Ok, ensemble.Ask(first, Ask.Create("/lock", mode: CreateMode.Ephemeral)));

            var second = Resume(ensemble, first, other);
            Assert.False(first.IsClosed);
            first.Send(Ask.Create("/late"));
            ensemble.Run(100);
            Assert.False(first.IsClosed);
            Assert.Equal(ErrorCode.Ok, ensemble.Ask(second, Ask.Close));
            ensemble.Run(100);

            Assert.True(first.IsClosed);
            Assert.Empty(ensemble.AssertSame());
        }
    }

    [Theory]
    [InlineData(1, 1, 10_000, 1_500)]
    [InlineData(3, 1, 10_000, 1_500)]
    [InlineData(3, 3, 4_000, 1_000)]
    public void A_replaced_connection_is_closed_after_a_delay(long server, long other, int timeout, int delay)
    {
        using var ensemble = Serves();
        var first = ensemble[server].Open();
        first.SendConnect(timeout);
        ensemble.Run(100);
        var second = Resume(ensemble, first, other);

        first.Send(Ask.Exists("/"));
        ensemble.Run(delay - 500);
        Assert.False(first.IsClosed);
        ensemble.Run(400);

        Assert.True(first.IsClosed);
        Assert.Empty(first.Replies);
        Assert.Equal(ErrorCode.Ok, ensemble.Ask(second, Ask.Create("/a")));
    }

    [Fact]
    public void A_session_has_at_most_one_replaced_connection_at_a_server()
    {
        using var ensemble = Serves();
        var first = ensemble.Client(1);

        var second = Resume(ensemble, first, 1);
        Resume(ensemble, second, 1);

        Assert.True(first.IsClosed);
        Assert.False(second.IsClosed);
    }

    [Theory, InlineData(true), InlineData(false)]
    public void The_first_client_of_a_follower_can_read_but_changes_nothing_even_under_a_new_leader(bool closes)
    {
        using var ensemble = Serves();
        var first = ensemble.Client(1);
        var second = Resume(ensemble, first, 2);
        Assert.Equal(ErrorCode.Ok, ensemble.Ask(first, Ask.Exists("/")));

        first.Send(closes ? Ask.Close : Ask.Create("/late"));
        ensemble.Crash(3);
        ensemble.Run(2_000);

        Assert.True(first.IsClosed);
        Assert.Equal(ErrorCode.Ok, ensemble.Ask(second, Ask.Create("/a")));
        Assert.Equal(["/a"], ensemble.AssertSame());
    }

    [Fact]
    public void Bytes_that_drain_to_a_replaced_connection_do_not_keep_the_session_alive()
    {
        using var ensemble = Serves();
        var first = ensemble.Client(1);
        Resume(ensemble, first, 2);

        for (var second = 0; second < 14; second++)
        {
            ensemble[1].Do(peer => peer.OnClientMoved(first.Connection));
            ensemble.Run(1_000);
        }

        Assert.False(ensemble[3].Peer.HasSession(first.SessionId));
    }

    private static TestClient Resume(SteppedEnsemble ensemble, TestClient first, long server)
    {
        var second = ensemble[server].Open();
        second.SendConnect(first.Timeout, first.SessionId, first.Password);
        ensemble.Run(100);
        Assert.Equal(first.SessionId, second.SessionId);
        return second;
    }
}

using Quoll.Core.Election;
using Quoll.Protocol.Records;

namespace Quoll.Tests.Core.Zab;

/// <summary>
/// <c>leaderTimeout</c>: servers that vanish without closing their connections, and servers that only seem to. Server 3 leads.
/// </summary>
public sealed class SilentLeaderTests
{
    private const int Timeout = 900;

    [Theory]
    [InlineData(3)]
    [InlineData(5)]
    public void A_quorum_that_receives_nothing_from_its_leader_has_another_within_1200_ms(int servers)
    {
        using var ensemble = Serves(out var leader, servers);

        ensemble.CutOff(leader);
        ensemble.Run(1_200);

        Assert.Single(ensemble.Serving([.. Others(servers, leader)]), server => server.Peer.State == ServerState.Leading);
    }

    [Fact]
    public void An_observer_follows_the_next_leader_soon()
    {
        using var ensemble = Serves(out var leader, observers: 1);

        ensemble.CutOff(leader);
        ensemble.Run(2_500);

        Assert.True(ensemble[4].Peer.Serves);
        Assert.NotEqual(leader, ensemble[4].Peer.Follows);
    }

    [Fact]
    public void A_leader_that_is_only_cut_off_steps_down_after_syncLimit_and_then_follows()
    {
        using var ensemble = Serves(out var leader);
        ensemble.CutOff(leader);

        ensemble.Run(4_000);
        Assert.Equal(ServerState.Leading, ensemble[leader].Peer.State);
        ensemble.Run(3_000);
        Assert.Equal(ServerState.Looking, ensemble[leader].Peer.State);
        ensemble.Heal();
        ensemble.Run();

        Assert.Equal(ServerState.Following, ensemble[leader].Peer.State);
        ensemble.AssertSame();
    }

    [Theory]
    [InlineData(300)]
    [InlineData(600)]
    public void A_leader_that_stands_still_for_a_moment_keeps_leading(int milliseconds)
    {
        using var ensemble = Serves(out var leader);
        var epoch = ensemble[leader].Peer.LeadsInEpoch;

        for (var times = 0; times < 5; times++)
        {
            ensemble.Freeze(leader);
            ensemble.Run(milliseconds - 100);
            ensemble.Heal();
            ensemble.Run(500);
        }

        Assert.Equal(epoch, ensemble[leader].Peer.LeadsInEpoch);
        Assert.Equal(3, ensemble.Serving(1, 2, 3).Count());
    }

    [Fact]
    public void A_follower_that_stood_still_does_not_take_its_own_pause_for_the_leaders_silence()
    {
        using var ensemble = Serves(out var leader);
        var epoch = ensemble[leader].Peer.LeadsInEpoch;

        ensemble.Freeze(1);
        ensemble.Freeze(2);
        ensemble.Run(2_000);
        ensemble.Heal();
        ensemble.Run(100);

        Assert.Equal(epoch, ensemble[leader].Peer.LeadsInEpoch);
        Assert.Equal(3, ensemble.Serving(1, 2, 3).Count());
    }

    [Fact]
    public void A_bad_link_between_a_follower_and_the_leader_costs_no_election_and_the_followers_clients_move()
    {
        using var ensemble = Serves(out var leader);
        var epoch = ensemble[leader].Peer.LeadsInEpoch;
        ensemble.Mute(leader, 1);
        ensemble.Mute(1, leader);

        ensemble.Run(1_500);
        Assert.True(ensemble[1].Peer.Serves);
        ensemble.Run(2_000);
        Assert.False(ensemble[1].Peer.Serves);
        Assert.Equal(epoch, ensemble[leader].Peer.LeadsInEpoch);
        Assert.True(ensemble[2].Peer.Serves);
        ensemble.Heal();
        ensemble.Run();

        Assert.Equal(epoch, ensemble[leader].Peer.LeadsInEpoch);
        ensemble.AssertSame();
    }

    [Fact]
    public void A_follower_whose_answers_are_lost_closes_its_clients_so_that_they_move()
    {
        using var ensemble = Serves(out var leader);
        var client = ensemble[1].Client(timeout: 5_000);
        ensemble.Run(0);
        ensemble.Mute(1, leader);

        ensemble.Run(2_000);
        Assert.False(client.IsClosed);
        ensemble.Run(1_500);

        Assert.True(client.IsClosed);
        Assert.True(ensemble[1].Peer.Introspection.LacksLease);
        Assert.True(ensemble[2].Peer.Serves);
    }

    [Fact]
    public void A_follower_that_is_cut_off_alone_disturbs_nobody()
    {
        using var ensemble = Serves(out var leader);
        var epoch = ensemble[leader].Peer.LeadsInEpoch;

        ensemble.CutOff(1);
        ensemble.Run(8_000);
        ensemble.Heal();
        ensemble.Run(10_000);

        Assert.Equal(epoch, ensemble[leader].Peer.LeadsInEpoch);
        ensemble.AssertSame();
    }

    [Fact]
    public void A_leader_that_was_slow_before_is_given_more_time()
    {
        using var ensemble = Serves(out var leader);
        ensemble.Freeze(leader);
        ensemble.Run(500);
        ensemble.Heal();
        ensemble.Run(1_000);

        ensemble.CutOff(leader);
        ensemble.Run(1_000);

        Assert.Equal(2, ensemble.Serving(1, 2).Count(server => server.Peer.State == ServerState.Following));
        ensemble.Run(1_000);
        Assert.Single(ensemble.Serving(1, 2), server => server.Peer.State == ServerState.Leading);
    }

    [Theory]
    [InlineData(3)]
    [InlineData(5)]
    public void Leaders_that_pause_again_and_again_are_replaced_only_once(int servers)
    {
        using var ensemble = Serves(out var leader, servers);
        var epoch = ensemble[leader].Peer.LeadsInEpoch;

        for (var times = 0; times < 5; times++)
        {
            ensemble.Freeze(leader);
            ensemble.Run(1_200);
            ensemble.Heal();
            ensemble.Run(2_000);
            leader = Others(servers, 0).Single(id => ensemble[id].Peer.State == ServerState.Leading);
        }

        Assert.Equal(epoch + 1, ensemble[leader].Peer.LeadsInEpoch);
    }

    // Each pause alone is shorter than twice the one before. Beyond the lease, it would stop all clients every time.
    [Theory]
    [InlineData(1_400, true)]
    [InlineData(2_300, false)]
    public void A_leader_whose_pauses_grow_is_kept_only_while_they_are_shorter_than_a_lease(int longest, bool isKept)
    {
        using var ensemble = Serves(out var leader);
        var epoch = ensemble[leader].Peer.LeadsInEpoch;

        foreach (var pause in (int[])[500, 800, 1_300, longest])
        {
            ensemble.Freeze(leader);
            ensemble.Run(pause);
            ensemble.Heal();
            ensemble.Run(2_000);
        }

        Assert.Equal(isKept, ensemble[leader].Peer.LeadsInEpoch == epoch);
    }

    [Fact]
    public void A_silent_leader_that_is_restarted_at_once_does_not_delay_the_next_failover()
    {
        using var ensemble = Serves(out var leader);

        for (var times = 0; times < 3; times++)
        {
            var silent = leader;
            ensemble.Freeze(silent);
            ensemble.Run(1_200);
            leader = Assert.Single(Others(3, silent), id => ensemble[id].Peer.State == ServerState.Leading);
            ensemble.Crash(silent);
            ensemble.Heal();
            ensemble.Start(silent);
            ensemble.Run(2_000);
        }
    }

    [Fact]
    public void Without_leaderTimeout_servers_wait_for_syncLimit()
    {
        using var ensemble = Serves(out var leader, timeout: 0);
        ensemble.CutOff(leader);

        ensemble.Run(4_000);

        Assert.Equal(2, ensemble.Serving(1, 2).Count(server => server.Peer.State == ServerState.Following));
    }

    [Fact]
    public void An_Apache_leader_is_not_suspected_before_syncLimit()
    {
        using var server = ScriptedLeader.Follower(out var leader, options => options with { LeaderTimeout = Timeout });
        leader.Say(PacketType.Ping, Z.Of(2, 0));
        server.Votes.Clear();

        server.Pass(4_900);
        Assert.Empty(server.Votes);
        Assert.True(server.Peer.Serves);
        server.Pass(200);

        Assert.False(server.Peer.Serves);
    }

    [Fact]
    public void An_Apache_follower_is_not_closed_before_syncLimit()
    {
        using var server = ScriptedLearner.Elect(new SteppedServer(
            SteppedServer.Options(3, SteppedServer.Config(3)) with { LeaderTimeout = Timeout },
            new DataDirectory().Log(1, 1, 2).Epochs(1, 1).Disk));
        var silent = new ScriptedLearner(server, 1).Join(Z.Of(1, 2), 1, epoch: 2);
        var other = new ScriptedLearner(server, 2).Join(Z.Of(1, 2), 1, epoch: 2);

        for (var passed = 0; passed < 4_900; passed += 100)
        {
            server.Pass(100);
            other.Say(PacketType.Ping);
        }

        Assert.False(silent.Wire.Closed);
        server.Pass(200);
        Assert.True(silent.Wire.Closed);
    }

    // Apache's servers read as many bytes as the length of the configuration says, and do not answer a server that follows.
    [Fact]
    public void The_question_for_a_leader_is_the_usual_message_of_a_follower_with_a_mark_behind_it()
    {
        using var ensemble = Serves(out var leader);
        ensemble.CutOff(leader);
        ensemble[1].Votes.Clear();
        ensemble[1].Pass(Timeout + 200);

        var question = new BytesReader(ensemble[1].Votes.First(vote => vote.To == 2).Message);

        Assert.Equal((1, leader), (question.Int(), question.Long()));
        (question.Long(), question.Long(), question.Long()).ToString();
        Assert.Equal(2, question.Int());
        Assert.StartsWith("server.1=", System.Text.Encoding.UTF8.GetString(question.Buffer()!), StringComparison.Ordinal);
        Assert.Equal(4, question.Left);
    }

    private static IEnumerable<long> Others(int servers, long than) =>
        Enumerable.Range(1, servers).Select(id => (long)id).Where(id => id != than);

    private static SteppedEnsemble Serves(out long leader, int servers = 3, int observers = 0, int timeout = Timeout)
    {
        var ensemble = new SteppedEnsemble(SteppedServer.Config(servers, observers), options => options with { LeaderTimeout = timeout });
        ensemble.Run(2_000);
        leader = ensemble.Serving([.. Others(servers, 0)]).Single(server => server.Peer.State == ServerState.Leading).Id;
        return ensemble;
    }
}

using Quoll.Core;
using Quoll.Core.Election;
using Quoll.Core.Quorum;
using Quoll.Protocol;
using Quoll.Tests.Core.Zab;

namespace Quoll.Tests.Core.Election;

/// <summary>The rules of fast leader election, as in Apache's <c>FastLeaderElection</c>.</summary>
public sealed class ElectionTests
{
    private static readonly Zxid Has = Voter.Has;
    private Voter _one = new(1, SteppedServer.Config(3));

    [Theory]
    [InlineData(3, 1, 1, 1, true)]     // a newer epoch beats a longer history
    [InlineData(1, 9, 9, 9, false)]
    [InlineData(2, 2, 6, 1, true)]     // in one epoch the longer history
    [InlineData(2, 2, 4, 9, false)]
    [InlineData(2, 2, 5, 2, true)]     // of the same length the larger id
    [InlineData(2, 2, 5, 0, false)]
    [InlineData(2, -1, 5, 9, false)]   // signed
    [InlineData(2, 2, 5, 1, false)]    // a vote does not beat itself
    public void A_vote_beats_another_by_epoch_then_history_then_number(int peerEpoch, int epoch, int counter, long leader, bool beats)
    {
        Assert.Equal(beats, new Vote(leader, Z.Of(epoch, counter), peerEpoch).Beats(new Vote(1, Has, 2)));
    }

    [Fact]
    public void A_looking_server_votes_for_itself_in_a_new_round_and_notifies_all_voters()
    {
        _one = new Voter(1, SteppedServer.Config(3, observers: 1));

        _one.Look();

        Assert.Equal([2, 3], _one.Told.Select(told => told.To));
        Assert.All(_one.Told, told => Assert.Equal((1, ServerState.Looking, 1), (told.What.Vote.Leader, told.What.State, told.What.Round)));
        _one.Look();
        Assert.Equal(2, _one.Election.Round);
    }

    [Fact]
    public void A_better_vote_is_adopted_and_sent_to_all_voters()
    {
        _one.Look();
        _one.Told.Clear();

        _one.Hear(2, new Vote(3, Z.Of(2, 6), 2));

        Assert.Equal(3, _one.Election.Vote.Leader);
        Assert.Equal([(2L, 3L), (3L, 3L)], _one.Told.Select(told => (told.To, told.What.Vote.Leader)));
    }

    [Fact]
    public void A_worse_vote_of_the_same_round_is_answered_and_an_equal_one_is_not()
    {
        _one.Look();
        _one.Told.Clear();

        _one.Hear(2, new Vote(1, Has, 2));
        Assert.Empty(_one.Told);
        _one = new Voter(1, SteppedServer.Config(3));
        _one.Look();
        _one.Told.Clear();
        _one.Hear(2, new Vote(2, Z.Of(1, 1), 1));

        Assert.Equal((2, 1), Assert.Single(_one.Told.Select(told => (told.To, told.What.Vote.Leader))));
    }

    [Theory]
    [InlineData(true, 1)]
    [InlineData(false, 3)]
    public void An_elected_server_that_was_not_reached_gets_no_vote_if_the_others_are_a_quorum(bool isSecondThere, long leader)
    {
        _one.Election.OnReachable(3, true);
        if (isSecondThere)
            _one.Election.OnReachable(2, true);
        _one.Election.Avoid(3, new Instant(long.MaxValue));
        _one.Look();

        _one.Hear(3, new Vote(3, Has, 2));

        Assert.Equal(leader, _one.Election.Vote.Leader);
    }

    [Fact]
    public void A_vote_of_an_older_round_is_answered_and_does_not_count()
    {
        _one.Look();
        _one.Look();
        _one.Told.Clear();

        _one.Hear(2, new Vote(3, Z.Of(9, 9), 9), round: 1);

        Assert.Equal(1, _one.Election.Vote.Leader);
        var answer = Assert.Single(_one.Told);
        Assert.Equal((2, 2, 1), (answer.To, answer.What.Round, answer.What.Vote.Leader));
    }

    [Theory]
    [InlineData(1, 1)]
    [InlineData(9, 3)]
    public void A_vote_of_a_newer_round_starts_that_round_with_the_better_vote(int counter, long leader)
    {
        _one.Look();
        _one.Election.OnReachable(3, true);
        _one.Hear(2, new Vote(2, Has, 2));
        _one.Told.Clear();

        _one.Hear(3, new Vote(3, Z.Of(2, counter), 2), round: 7);

        Assert.Equal((7, leader), (_one.Election.Round, _one.Election.Vote.Leader));
        Assert.Equal([2, 3], _one.Told.Select(told => told.To));
    }

    [Fact]
    public void Votes_of_an_older_round_do_not_count_in_a_newer_one()
    {
        _one = new Voter(1, SteppedServer.Config(5));
        _one.Look();
        _one.Hear(2, new Vote(5, Has, 2));
        _one.Hear(3, new Vote(5, Has, 2), round: 2);
        _one.Pass(1_000);
        Assert.Null(_one.Election.Elected);

        _one.Hear(4, new Vote(5, Has, 2), round: 2);
        _one.Pass(1_000);
        Assert.Equal(5, _one.Election.Elected?.Leader);
    }

    [Fact]
    public void An_election_ends_at_once_if_all_reachable_voters_agree_unless_it_is_the_first_after_a_start()
    {
        _one.Look();
        _one.Election.OnReachable(3, true);
        _one.Hear(3, new Vote(3, Has, 2));
        Assert.Null(_one.Election.Elected);
        _one.Pass(200);
        _one.Election.Settle(ServerState.Following, _one.Election.Elected!.Value);
        _one.Look();

        _one.Hear(3, new Vote(3, Has, 2), round: 2);

        Assert.Equal(new Vote(3, Has, 2), _one.Election.Elected);
    }

    [Fact]
    public void The_election_waits_200_ms_for_reachable_voters_that_have_not_voted()
    {
        _one.Look();
        _one.Election.OnReachable(2, true);
        _one.Election.OnReachable(3, true);

        _one.Hear(3, new Vote(3, Has, 2));
        _one.Pass(199);
        Assert.Null(_one.Election.Elected);
        _one.Pass(1);
        Assert.Equal(3, _one.Election.Elected?.Leader);
    }

    [Fact]
    public void A_better_vote_restarts_the_wait()
    {
        _one = new Voter(1, SteppedServer.Config(5));
        _one.Look();
        foreach (var other in new[] { 2, 3, 4, 5 })
            _one.Election.OnReachable(other, true);
        _one.Hear(3, new Vote(3, Has, 2));
        _one.Hear(2, new Vote(3, Has, 2));
        _one.Pass(150);

        _one.Hear(4, new Vote(4, Has, 2));
        _one.Pass(100);
        Assert.Null(_one.Election.Elected);

        _one.Hear(2, new Vote(4, Has, 2));
        _one.Pass(200);
        Assert.Equal(4, _one.Election.Elected?.Leader);
    }

    [Fact]
    public void Votes_are_sent_again_at_growing_intervals()
    {
        _one.Look();
        _one.Told.Clear();
        var at = new List<long>();
        for (var time = 100; time <= 200_000; time += 100)
        {
            _one.Pass(100);
            if (_one.Told.Count > 0)
                at.Add(time);
            _one.Told.Clear();
        }

        Assert.Equal([200, 600, 1400, 3000, 6200, 12600, 25400, 51000, 102200, 162200], at);
    }

    [Fact]
    public void A_server_that_becomes_reachable_is_sent_the_vote_at_once()
    {
        _one.Look();
        _one.Told.Clear();

        _one.Election.OnReachable(2, true);

        Assert.Equal(2, Assert.Single(_one.Take()).To);
    }

    [Fact]
    public void The_vote_of_an_observer_is_answered_and_does_not_count()
    {
        _one = new Voter(1, SteppedServer.Config(3, observers: 1));
        _one.Look();
        _one.Told.Clear();

        _one.Hear(4, new Vote(4, Z.Of(9, 9), 9));

        Assert.Equal(1, _one.Election.Vote.Leader);
        Assert.Equal((4, 1), Assert.Single(_one.Told.Select(told => (told.To, told.What.Vote.Leader))));
    }

    [Fact]
    public void A_vote_for_an_observer_is_ignored()
    {
        _one = new Voter(1, SteppedServer.Config(3, observers: 1));
        _one.Look();

        _one.Hear(2, new Vote(4, Z.Of(9, 9), 9));

        Assert.Equal(1, _one.Election.Vote.Leader);
    }

    [Fact]
    public void An_observer_accepts_the_leader_that_the_voters_agree_on()
    {
        _one = new Voter(4, SteppedServer.Config(3, observers: 1));
        _one.Look();
        Assert.All(_one.Told, told => Assert.Equal(long.MinValue, told.What.Vote.Leader));

        _one.Hear(1, new Vote(3, Has, 2));
        _one.Hear(2, new Vote(3, Has, 2));
        _one.Pass(200);

        Assert.Equal(3, _one.Election.Elected?.Leader);
    }

    // Voters answer each message of an observer. If it answered too, the exchange would not end.
    [Fact]
    public void An_observer_asks_at_intervals_and_answers_nobody()
    {
        _one = new Voter(4, SteppedServer.Config(3, observers: 1));
        _one.Look();
        _one.Look();
        _one.Hear(1, new Vote(3, Has, 2), round: 2);
        _one.Told.Clear();

        _one.Hear(2, new Vote(2, Has, 2), round: 1);
        _one.Hear(2, new Vote(2, Has, 2), round: 2);

        Assert.Empty(_one.Told);
        for (var asked = 0; asked < 4; asked++)
            _one.Pass(1_600);
        Assert.Equal(4 * 3, _one.Told.Count);
    }

    [Fact]
    public void An_observer_accepts_no_leader_from_a_minority()
    {
        _one = new Voter(4, SteppedServer.Config(3, observers: 1));
        _one.Look();

        _one.Hear(1, new Vote(3, Has, 2));
        _one.Pass(5_000);

        Assert.Null(_one.Election.Elected);
    }

    // ZOOKEEPER-261, 2325, 3056, 3644 and 3781: the vote of a member with an emptied disk must not count.
    [Fact]
    public void ZOOKEEPER_3644_the_vote_of_a_server_that_does_not_know_its_own_history_is_ignored()
    {
        _one.Look();
        _one.Hear(2, new Vote(1, new Zxid(-1), 2));
        _one.Pass(1_000);
        Assert.Null(_one.Election.Elected);

        _one = new Voter(1, SteppedServer.Config(3));
        _one.Look(new VotingRight.Lost());
        _one.Hear(3, new Vote(3, Has, 2));
        _one.Hear(2, new Vote(3, Has, 2));
        _one.Pass(1_000);
        Assert.Null(_one.Election.Elected);
    }

    [Fact]
    public void A_voter_without_weight_is_not_elected()
    {
        var groups = new Dictionary<long, long> { [1] = 1, [2] = 1, [3] = 1 };
        var config = new EnsembleConfig(SteppedServer.Config(3).Members.Values, groups, new Dictionary<long, long> { [3] = 0 });
        _one = new Voter(1, config);
        _one.Look();
        _one.Told.Clear();

        _one.Hear(3, new Vote(3, Z.Of(9, 9), 9));

        Assert.Equal(1, _one.Election.Vote.Leader);
        Assert.Empty(_one.Told);

        // Server 3 does not answer either: server 1 would not accept its vote, and the two would answer each other without end.
        _one = new Voter(3, config);
        _one.Look(Z.Of(9, 9));
        _one.Told.Clear();
        _one.Hear(1, new Vote(1, Has, 2));
        Assert.Empty(_one.Told);
    }
}

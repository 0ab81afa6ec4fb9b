using Quoll.Core;
using Quoll.Core.Requests;
using Quoll.Core.Zab;
using Quoll.Protocol;

namespace Quoll.Tests.Core.Zab;

/// <summary>How a leader synchronizes a learner, and how it remembers its own history to decide this.</summary>
public sealed class SyncPlanTests
{
    // The leader has all after 2|3: 2|4 to 2|6, 4|1 to 4|3, 7|1. Nothing was proposed in epochs 3, 5 and 6.
    [Theory]
    [InlineData(2, 3, SyncKind.Diff, 2, 3)]         // the start itself
    [InlineData(2, 5, SyncKind.Diff, 2, 5)]
    [InlineData(4, 2, SyncKind.Diff, 4, 2)]
    [InlineData(7, 1, SyncKind.Diff, 7, 1)]
    [InlineData(4, 0, SyncKind.Diff, 2, 6)]         // the start of an epoch that the leader has
    [InlineData(7, 0, SyncKind.Diff, 4, 3)]
    [InlineData(2, 7, SyncKind.Truncate, 2, 6)]     // more of an epoch than the leader has
    [InlineData(3, 4, SyncKind.Truncate, 2, 6)]     // an epoch of which the leader has nothing
    [InlineData(4, 9, SyncKind.Truncate, 4, 3)]
    [InlineData(5, 0, SyncKind.Truncate, 4, 3)]     // the start of an epoch that the leader does not have
    [InlineData(9, 9, SyncKind.Truncate, 7, 1)]
    [InlineData(2, 2, SyncKind.Snapshot, 0, 0)]     // before the start
    [InlineData(1, 9, SyncKind.Snapshot, 0, 0)]
    [InlineData(0, 0, SyncKind.Snapshot, 0, 0)]
    public void A_plan_starts_at_the_last_transaction_that_both_have(int epoch, int counter, object kind, int fromEpoch, int from)
    {
        Assert.Equal(new SyncPlan((SyncKind)kind, Z.Of(fromEpoch, from)), SyncPlan.For(Z.Of(epoch, counter), History(), cutsExactly: true));
    }

    [Theory]
    [InlineData(2, 7)]
    [InlineData(3, 4)]
    [InlineData(5, 0)]
    public void A_learner_that_can_not_truncate_exactly_is_sent_a_tree_instead(int epoch, int counter)
    {
        Assert.Equal(SyncKind.SnapshotOfEpoch, SyncPlan.For(Z.Of(epoch, counter), History(), cutsExactly: false).Kind);
    }

    [Fact]
    public void An_empty_learner_is_sent_the_log_if_it_has_the_whole_history()
    {
        var history = new History(default);
        history.Append(Z.Of(1, 1));

        Assert.Equal(new SyncPlan(SyncKind.Diff, default), SyncPlan.For(default, history, cutsExactly: false));
    }

    [Fact]
    public void A_learner_that_does_not_know_its_own_history_is_sent_a_tree()
    {
        Assert.Equal(SyncKind.Snapshot, SyncPlan.For(new Zxid(-1), History(), cutsExactly: true).Kind);
    }

    [Fact]
    public void A_history_continues_with_the_next_zxid_or_the_first_of_a_later_epoch()
    {
        var history = History();

        Assert.True(history.MayFollow(Z.Of(7, 2)));
        Assert.True(history.MayFollow(Z.Of(9, 1)));
        foreach (var wrong in new[] { Z.Of(7, 1), Z.Of(7, 3), Z.Of(9, 2), Z.Of(9, 0), Z.Of(6, 1), default })
        {
            Assert.False(history.MayFollow(wrong));
            Assert.Throws<InvariantViolationException>(() => history.Append(wrong));
        }
    }

    // ZOOKEEPER-4352 and 3526: learners were sent zxids that did not belong to the ensemble's history.
    [Fact]
    public void ZOOKEEPER_4352_and_3526_a_history_accepts_no_zxid_below_its_last()
    {
        var history = new History(default);

        Assert.Throws<InvariantViolationException>(() => history.Append(default));
        Assert.Throws<InvariantViolationException>(() => history.Append(new Zxid(-1)));
    }

    [Fact]
    public void A_tree_restarts_a_history()
    {
        var history = History();

        history.RestartAt(Z.Of(8, 0));

        Assert.Equal((Z.Of(8, 0), Z.Of(8, 0)), (history.Start, history.Last));
        Assert.Null(history.LastUpTo(Z.Of(7, 1)));
        Assert.True(history.MayFollow(Z.Of(8, 1)));
    }

    [Fact]
    public void A_transaction_is_committed_with_all_before_it_and_applied_when_it_is_on_disk()
    {
        var proposals = new Proposals(Z.Of(1, 0));
        var state = new ServingState(new PeerClock(default, 0)) { Proposals = proposals };
        for (var counter = 1; counter <= 3; counter++)
            proposals.Add(Z.Of(1, counter), [(byte)counter]);

        proposals.Commit(Z.Of(1, 2));
        Assert.False(state.TryPeekDue(out _));
        proposals.OnSynced(Z.Of(1, 3));

        foreach (var expected in new[] { 1, 2 })
        {
            Assert.True(state.TryPeekDue(out var proposal));
            Assert.Equal((Z.Of(1, expected), expected), (proposal.Zxid, proposal.Txn.Span[0]));
            proposals.RemoveFirst(writeBefore: default);
        }

        Assert.False(state.TryPeekDue(out _));
        Assert.Throws<InvariantViolationException>(() => proposals.Commit(Z.Of(1, 1)));
        Assert.Throws<InvariantViolationException>(() => proposals.Add(Z.Of(1, 3), [0]));
    }

    private static History History()
    {
        var history = new History(Z.Of(2, 3));
        foreach (var zxid in new[] { Z.Of(2, 4), Z.Of(2, 5), Z.Of(2, 6), Z.Of(4, 1), Z.Of(4, 2), Z.Of(4, 3), Z.Of(7, 1) })
            history.Append(zxid);
        return history;
    }
}

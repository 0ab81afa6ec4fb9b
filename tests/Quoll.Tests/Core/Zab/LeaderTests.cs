using Quoll.Core;
using Quoll.Core.Election;
using Quoll.Core.Zab;
using Quoll.Protocol.Records;

namespace Quoll.Tests.Core.Zab;

/// <summary>What a leader waits for before it sends a packet, and which learners it refuses.</summary>
public sealed class LeaderTests
{
    [Fact]
    public void ZOOKEEPER_335_and_1192_an_epoch_is_sent_only_after_it_is_on_disk()
    {
        using var server = Leads(out _);
        server.DiskWaits = true;
        var learner = new ScriptedLearner(server, 2).Introduce(4);
        Assert.Equal([DiskEffectKind.SaveAcceptedEpoch], server.DiskQueue);
        Assert.Empty(learner.Wire.Said);

        server.RunDisk();

        learner.Wire.Take(PacketType.LeaderInfo, Z.Of(5, 0));
    }

    [Fact]
    public void A_learner_that_connects_before_the_election_is_over_is_answered_afterwards()
    {
        using var server = new SteppedServer(
            SteppedServer.Options(3, SteppedServer.Config(3)), new DataDirectory().Log(1, 1, 2).Epochs(1, 1).Disk);
        var early = new ScriptedLearner(server, 2).Introduce(1);
        Assert.Empty(early.Wire.Said);

        ScriptedLearner.Elect(server);

        early.Wire.Take(PacketType.LeaderInfo, Z.Of(2, 0));
    }

    [Fact]
    public void The_current_epoch_is_on_disk_before_a_learner_is_synchronized()
    {
        using var server = Leads(out _);
        var learner = new ScriptedLearner(server, 2).Introduce(1);
        server.DiskWaits = true;
        learner.Promise(Z.Of(1, 2), 1);
        Assert.Equal([DiskEffectKind.SaveMembers, DiskEffectKind.SaveCurrentEpoch], server.DiskQueue);
        Assert.Empty(learner.Wire.Said);

        server.RunDisk();

        learner.Wire.Take(PacketType.Diff);
    }

    [Fact]
    public void ZOOKEEPER_2959_observers_can_raise_the_new_epoch_but_do_not_count_in_its_quorum()
    {
        using var server = new SteppedServer(
            SteppedServer.Options(3, SteppedServer.Config(3, observers: 2)), new DataDirectory().Log(1, 1, 2).Epochs(1, 1).Disk);
        ScriptedLearner.Elect(server);
        var observers = new[] { 4, 5 }.Select(id => new ScriptedLearner(server, id, observes: true).Introduce(8)).ToList();
        Assert.All(observers, observer => Assert.Empty(observer.Wire.Said));
        Assert.Equal(1, server.Reloaded().AcceptedEpoch);

        new ScriptedLearner(server, 2).Introduce(1).Wire.Take(PacketType.LeaderInfo, Z.Of(9, 0));

        foreach (var observer in observers)
            observer.Promise(Z.Of(1, 2), 1);
        Assert.Equal(1, server.Reloaded().CurrentEpoch);
    }

    [Fact]
    public void A_learner_that_is_ahead_is_refused_while_the_first_quorum_forms()
    {
        using var server = Leads(out _);
        var ahead = new ScriptedLearner(server, 2).Introduce(1).Promise(Z.Of(1, 3), 1);

        Assert.True(ahead.Wire.Closed);
        Assert.Equal(1, server.Reloaded().CurrentEpoch);
        new ScriptedLearner(server, 1).Introduce(1).Promise(Z.Of(1, 2), 1).Wire.Take(PacketType.Diff);
    }

    [Fact]
    public void A_late_learner_that_is_ahead_is_sent_a_tree_if_its_epoch_is_older_and_refused_if_it_is_newer()
    {
        using var server = Leads(out var epoch);
        new ScriptedLearner(server, 2).Join(Z.Of(1, 2), 1, epoch);

        new ScriptedLearner(server, 1).Introduce(1).Promise(Z.Of(1, 9), 1).Wire.Take(PacketType.Snapshot);
        var newer = new ScriptedLearner(server, 1).Introduce(epoch + 3).Promise(Z.Of(epoch + 2, 1), epoch + 2);

        Assert.True(newer.Wire.Closed);
    }

    // The learner had accepted the epoch of a leader that never led. Without a newer epoch, it could not join until the next election.
    [Theory]
    [InlineData(1, true)]
    [InlineData(9, false)]   // the disk of another ensemble: its history must not win
    public void A_leader_steps_down_for_a_server_that_accepted_a_newer_epoch_without_newer_history(int epochOfHistory, bool makesWay)
    {
        using var server = Leads(out var epoch);
        new ScriptedLearner(server, 2).Join(Z.Of(1, 2), 1, epoch);
        server.Do(peer => peer.OnNotification(
            1, Notifications.Of(ServerState.Looking, 1, Z.Of(epochOfHistory, 1), 1, epochOfHistory)));

        new ScriptedLearner(server, 1).Introduce(epoch + 3);

        Assert.Equal(!makesWay, server.Peer.Serves);
        if (!makesWay)
            return;
        ScriptedLearner.Elect(server, round: 2);
        new ScriptedLearner(server, 2).Introduce(epoch).Wire.Take(PacketType.LeaderInfo, Z.Of(epoch + 4, 0));
    }

    [Fact]
    public void An_epoch_that_was_accepted_before_does_not_count_again()
    {
        using var server = Leads(out _);
        new ScriptedLearner(server, 2).Introduce(1).Promise(Z.Of(1, 2), -1);

        Assert.Equal(1, server.Reloaded().CurrentEpoch);
    }

    [Theory]
    [InlineData(false, 5)]
    [InlineData(true, 2)]
    public void Learners_that_have_acknowledged_are_pinged_while_the_leader_waits_for_others(bool asApache, int pings)
    {
        using var server = new SteppedServer(
            SteppedServer.Options(5, SteppedServer.Config(5), asApache: asApache),
            new DataDirectory().Log(1, 1, 2).Epochs(1, 1).Disk);
        foreach (var voter in new[] { 1, 2 })
            server.Do(peer => peer.OnNotification(voter, Notifications.Of(ServerState.Looking, 5, Z.Of(1, 2), 1, 1)));
        server.AwaitDecision();
        var first = new ScriptedLearner(server, 1).Introduce(1);
        new ScriptedLearner(server, 2).Introduce(1).Promise(Z.Of(1, 2), 1);
        first.Promise(Z.Of(1, 2), 1).Ack(Z.Of(2, 0));
        first.Wire.TakeAll();

        server.Pass(1_000);

        Assert.Equal(pings, first.Wire.Said.Count(packet => packet.Type == PacketType.Ping));
    }

    [Fact]
    public void A_transaction_is_committed_only_with_the_leaders_own_disk_or_two_others()
    {
        using var server = Leads(out var epoch);
        var follower = new ScriptedLearner(server, 2).Join(Z.Of(1, 2), 1, epoch);
        server.DiskWaits = true;
        server.Client();
        var proposal = follower.Wire.WithoutPings().Take(PacketType.Proposal);

        follower.Ack(proposal.Zxid);
        Assert.Empty(follower.Wire.Said);
        server.RunDisk();

        follower.Wire.Take(PacketType.Commit, proposal.Zxid);
    }

    // Two followers have the first transaction of the epoch and the leader's disk does not, so no tree that the leader could send has it.
    [Fact]
    public void A_learner_is_not_sent_a_tree_without_committed_transactions_that_the_learner_had()
    {
        using var server = Leads(out var epoch);
        var (first, second) = (new ScriptedLearner(server, 1).Join(Z.Of(1, 2), 1, epoch), new ScriptedLearner(server, 2));
        second.Join(Z.Of(1, 2), 1, epoch);
        server.Do(peer => peer.BeginSnapshot());
        server.DiskWaits = true;
        server.Client();
        server.Client();
        first.Ack(Z.Of(epoch, 1));
        second.Ack(Z.Of(epoch, 1));
        Assert.Contains($"Commit {Z.Of(epoch, 1)}", first.Wire.TakeAll());
        first.Wire.Break();

        var again = new ScriptedLearner(server, 1).Introduce(epoch).Promise(Z.Of(epoch, 2), -1);

        Assert.Empty(again.Wire.Said);
        server.RunDisk();
        again.Wire.Take(PacketType.Snapshot, Z.Of(epoch, 0));
        again.Wire.Take(Packet.Tree);
        again.Wire.Take(PacketType.Proposal, Z.Of(epoch, 1));
    }

    [Fact]
    public void A_leader_without_a_quorum_steps_down()
    {
        using var server = Leads(out var epoch);
        new ScriptedLearner(server, 2).Join(Z.Of(1, 2), 1, epoch);
        var client = server.Client();
        server.Wires[0].Hear(PacketType.Ack, Z.Of(epoch, 1));
        Assert.NotEqual(0, client.SessionId);

        server.Pass(7_000);

        Assert.Equal(ServerState.Looking, server.Peer.State);
        Assert.True(client.IsClosed);
    }

    [Fact]
    public void A_leader_that_finds_no_quorum_steps_down_after_initLimit()
    {
        using var server = Leads(out _);
        server.Pass(9_900);
        Assert.Equal(ServerState.Leading, server.Peer.State);

        server.Pass(200);

        Assert.Equal(ServerState.Looking, server.Peer.State);
    }

    // ZOOKEEPER-1277, 4883 and 2789: the zxid after the last one of an epoch belongs to the next epoch.
    [Fact]
    public void ZOOKEEPER_1277_a_leader_steps_down_before_it_runs_out_of_zxids()
    {
        var last = Z.Of(1, -0x10003);
        var lane = new DiskLane();
        var ensemble = new Ensemble(
            1, SteppedServer.Members(SteppedServer.Config(1)), new Epochs(0, 0, lane), new History(last), new PeerLane(), lane, [])
        {
            Keeper = new HistoryKeeper(new HistoryRecord(new EpochTable(), default, null), null, new DiskLane()),
            TickTime = 1,
            InitTime = 1,
            SyncTime = 1,
        };
        var leader = new Leader(ensemble, null!, null, new Instant(0));
        ensemble.Epochs.OnSaved();
        leader.OnEpochSaved();
        ensemble.Epochs.OnSaved();
        leader.OnEpochSaved();

        while (leader.Ended is null && leader.NextZxid.Epoch == 1)
        {
            leader.Propose(leader.NextZxid, [1]);
            leader.Advance(new Instant(0));
        }

        Assert.NotNull(leader.Ended);
        Assert.Equal(1, leader.Proposals.Last.Epoch);
    }

    private static SteppedServer Leads(out int epoch)
    {
        epoch = 2;
        return ScriptedLearner.Elect(
            new SteppedServer(SteppedServer.Options(3, SteppedServer.Config(3)), new DataDirectory().Log(1, 1, 2).Epochs(1, 1).Disk));
    }
}

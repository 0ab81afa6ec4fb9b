using Quoll.Core;
using Quoll.Protocol;
using Quoll.Storage;
using Quoll.Tests.Storage;

namespace Quoll.Tests.Core.Zab;

/// <summary>A member applies what is committed before its log has it.</summary>
public sealed class EarlyApplyTests
{
    private const long Follower = 1;
    private const long Leader = 3;
    private const long Observer = 4;

    [Theory]
    [InlineData(Follower), InlineData(Leader), InlineData(Observer)]
    public void A_write_does_not_wait_for_the_disk_of_its_server(long slow)
    {
        using var ensemble = KeepingEnsemble.Serves();
        var client = ensemble.Client(slow);
        ensemble.HangDisk(slow);

        client.Send(Ask.Create("/a"));
        ensemble.Run(1_000);

        Assert.Single(client.Replies);
        Assert.Empty(ensemble[slow].ZnodesOnDisk());
        ensemble.RepairDisk(slow);
        ensemble.Run();
        Assert.Equal(["/a"], ensemble.AssertSame());
    }

    [Theory]
    [InlineData(Follower), InlineData(Leader), InlineData(Observer)]
    [Trait(Tier.Trait, Tier.Features)]
    public void Writes_wait_for_the_disk_while_the_log_lacks_more_than_four_megabytes(long slow)
    {
        using var ensemble = KeepingEnsemble.Serves();
        var client = ensemble.Client(slow);
        ensemble.HangDisk(slow);

        for (var i = 0; i < 72; i++)
        {
            client.Send(Ask.Create($"/{i}", new string('x', 60_000)));
            ensemble.Run(10);
        }

        Assert.Equal(69, client.Replies.Count);
        ensemble.RepairDisk(slow);
        ensemble.Run(100);
        Assert.Equal(72, client.Replies.Count);
    }

    [Fact]
    public void A_member_whose_disk_is_full_applies_only_what_its_log_has()
    {
        using var server = ScriptedLeader.Follower(out var leader);
        leader.Propose(Z.Of(2, 1)).Commit(Z.Of(2, 1));
        server.DiskWaits = true;
        server.Do(peer => peer.OnDiskRoom(false));

        leader.Propose(Z.Of(2, 2)).Commit(Z.Of(2, 2));

        Assert.Equal(Z.Of(2, 1), server.Peer.LastProcessed);
        server.Do(peer => peer.OnDiskRoom(true));
        server.Pass(100);
        Assert.Equal(Z.Of(2, 2), server.Peer.LastProcessed);
    }

    [Fact]
    public void The_host_can_make_a_member_wait_for_its_disk()
    {
        using var server = ScriptedLeader.Follower(out var leader);
        leader.Propose(Z.Of(2, 1)).Commit(Z.Of(2, 1));
        server.Do(peer => peer.StopAnsweringAhead());
        server.DiskWaits = true;

        leader.Propose(Z.Of(2, 2)).Commit(Z.Of(2, 2));

        Assert.Equal(Z.Of(2, 1), server.Peer.LastProcessed);
        server.DiskWaits = false;
        server.Pass(100);
        Assert.Equal(Z.Of(2, 2), server.Peer.LastProcessed);
    }

    [Fact]
    public void No_write_is_confirmed_before_a_quorum_has_it_on_disk()
    {
        using var ensemble = KeepingEnsemble.Serves();
        var client = ensemble.Client(Leader);
        ensemble.HangDisk(Leader);
        ensemble.HangDisk(Follower);

        client.Send(Ask.Create("/a"));
        ensemble.Run(1_000);

        Assert.Empty(client.Replies);
    }

    [Fact]
    public void A_follower_acknowledges_what_it_has_applied_once_that_is_synced()
    {
        using var server = ScriptedLeader.Follower(out var leader);
        server.DiskWaits = true;
        leader.Propose(Z.Of(2, 1)).Commit(Z.Of(2, 1)).Propose(Z.Of(2, 2));
        Assert.Equal(Z.Of(2, 1), server.Peer.LastProcessed);
        Assert.Empty(leader.Wire.Said);

        server.RunDisk();

        Assert.Equal([Z.Of(2, 1), Z.Of(2, 2)], leader.Wire.Said.Select(ack => ack.Zxid));
    }

    [Fact]
    public void A_server_that_joins_gets_what_its_leader_has_applied_and_not_synced()
    {
        using var ensemble = KeepingEnsemble.Serves();
        var client = ensemble.Client(Leader);
        ensemble.Crash(Observer);
        ensemble.HangDisk(Leader);
        Assert.Equal(ErrorCode.Ok, ensemble.Ask(client, Ask.Create("/a")));

        ensemble.Start(Observer);
        ensemble.Run(2_000);

        Assert.Equal(["/a"], ensemble[Observer].ZnodesOnDisk());
    }

    [Fact]
    public void A_session_that_moves_here_does_not_wait_for_its_changes_that_are_applied()
    {
        using var ensemble = KeepingEnsemble.Serves();
        var old = ensemble.Client(Leader);
        ensemble.HangDisk(Follower);
        ensemble.Ask(old, Ask.Create("/a"));
        old.Drop();

        var moved = ensemble[Follower].Open();
        moved.SendConnect(10_000, old.SessionId, old.Password);
        ensemble.Run(500);

        Assert.True(moved.Sees("/a"));
    }

    [Fact]
    public void Readers_of_files_learn_what_the_log_lacks()
    {
        using var server = ScriptedLeader.Follower(out var leader);
        leader.Propose(Z.Of(2, 1)).Commit(Z.Of(2, 1));
        server.DiskWaits = true;
        leader.Propose(Z.Of(2, 2)).Commit(Z.Of(2, 2));
        var about = server.Peer.Introspection;

        Assert.Equal(Z.Of(2, 1), about.LastCommitted);
        Assert.Equal((true, false), (about.HasLogged(Z.Of(2, 1)), about.HasLogged(Z.Of(2, 2))));
        server.RunDisk();
        Assert.Equal((Z.Of(2, 2), true), (about.LastCommitted, about.HasLogged(Z.Of(2, 2))));
    }

    [Fact]
    public void The_commit_mark_follows_a_log_that_never_catches_up()
    {
        using var server = ScriptedLeader.Follower(out var leader);
        server.DiskWaits = true;
        leader.Propose(Z.Of(2, 1)).Commit(Z.Of(2, 1));
        for (var counter = 2; counter <= 4; counter++)
        {
            leader.Propose(Z.Of(2, counter)).Commit(Z.Of(2, counter));
            server.StepDiskThrough(DiskEffectKind.Append);
            server.Pass(100);

            Assert.Equal(Z.Of(2, counter - 1), server.Peer.Mark);
        }
    }

    [Fact]
    public void The_commit_mark_covers_all_confirmed_writes_before_the_next_election()
    {
        using var server = ScriptedLeader.Follower(out var leader);
        server.DiskWaits = true;
        leader.Propose(Z.Of(2, 1)).Commit(Z.Of(2, 1)).Propose(Z.Of(2, 2));
        leader.Vanish();

        server.RunDisk();

        Assert.Equal(Z.Of(2, 1), server.Peer.Mark);
    }

    [Fact]
    [Trait(Tier.Trait, Tier.Features)]
    public void Writes_wait_while_too_many_copies_wait_for_a_snapshot()
    {
        using var ensemble = KeepingEnsemble.Serves(
            options => options with { Memory = new MemoryLimits { TreeSize = 32 << 20 } });
        var client = ensemble.Client(Follower);
        for (var i = 0; i < 120; i++)
            ensemble.Ask(client, Ask.Create($"/{i}", new string('x', 50_000)));
        var before = client.Replies.Count;
        ensemble.HangDisk(Follower);
        ensemble[Follower].Do(peer => peer.BeginSnapshot());

        for (var i = 0; i < 120; i++)
            client.Send(Ask.SetData($"/{i}", "new"));
        ensemble.Run(1_000);

        Assert.InRange(client.Replies.Count - before, 80, 90);
        ensemble.RepairDisk(Follower);
        ensemble.Run(1_000);
        Assert.Equal(120, client.Replies.Count - before);
    }

    // The leader's own disk lacks the write, so it arrives only after the damaged server has begun to serve.
    [Fact]
    public void A_damaged_voter_misses_its_writes_until_its_log_has_them_again()
    {
        using var ensemble = KeepingEnsemble.Serves();
        var (client, damaged) = (ensemble.Client(Leader), ensemble[Follower]);
        var log = DataFiles.Logs(damaged.Disk, LogFiles.Directory)[^1].Path;
        var older = damaged.Disk.Get(log);
        ensemble.HangDisk(Leader);
        ensemble.Ask(client, Ask.Create("/a"));
        ensemble.Run(1_500);
        var write = damaged.Peer.LastProcessed;
        ensemble.Crash(Follower);
        damaged.Disk.Put(log, older);

        ensemble.HangDisk(Follower);
        ensemble.Start(Follower);
        for (var turn = 0; turn < 30 && !damaged.Peer.Serves; turn++)
        {
            damaged.RunDisk();
            ensemble.Run(0);
        }

        ensemble.Run(100);
        Assert.Equal(write, damaged.Peer.LastProcessed);
        Assert.True(damaged.Peer.Mark < write);
        damaged.RunDisk();
        ensemble.Run(100);
        Assert.Equal(write, damaged.Peer.Mark);
    }
}

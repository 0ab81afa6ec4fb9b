using Quoll.Core;
using Quoll.Hosting;
using Quoll.Protocol;
using Quoll.Storage;
using Quoll.Tests.Core.Zab;
using Quoll.Tests.Storage;

namespace Quoll.Tests.Hosting;

/// <summary>Effects that a peer rarely requests.</summary>
public sealed class LaneTests
{
    private readonly MemoryDisk _disk = new DataDirectory().Log(1, 1, 9).Snapshot(Z.Of(1, 9)).Log(2, 1, 3).Snapshot(Z.Of(2, 3)).Disk;

    [Fact]
    public void An_unfinished_snapshot_is_deleted_when_the_next_one_begins()
    {
        using var lane = Snapshots();
        lane.Do(Of(DiskEffectKind.BeginSnapshot, Z.Of(2, 4)), isGivenUp: false);

        // The peer has received a tree from its leader, and never ends the earlier snapshot.
        lane.Do(Of(DiskEffectKind.BeginSnapshot, Z.Of(3, 0)), isGivenUp: false);

        Assert.Equal(["writing.snapshot.300000000"], Names("writing."));
    }

    [Fact]
    public void Aborting_a_snapshot_does_not_delete_an_unfinished_log_file()
    {
        using var lane = Snapshots();
        lane.Do(Of(DiskEffectKind.BeginSnapshot, Z.Of(2, 4)), isGivenUp: false);
        _disk.Create(Path.Combine(LogFiles.Directory, "writing.log.200000005")).Dispose();

        lane.Do(Of(DiskEffectKind.Truncate, Z.Of(2, 3)), isGivenUp: false);

        Assert.Equal(["writing.log.200000005"], Names("writing."));
    }

    [Fact]
    public void An_epoch_is_not_saved_before_there_is_space_for_it()
    {
        using var lane = new LogLane(Files(), new PeerOptions(), new FailingFileEvents());
        var done = new List<DiskCompletion>();
        _disk.Capacity = _disk.Used;

        Assert.False(lane.TryDo(Of(DiskEffectKind.SaveAcceptedEpoch, Z.Of(3, 0)), done));
        Assert.Empty(done);
        _disk.Capacity = long.MaxValue;

        Assert.True(lane.TryDo(Of(DiskEffectKind.SaveAcceptedEpoch, Z.Of(3, 0)), done));
        Assert.Equal([DiskCompletionKind.EpochSaved], done.Select(completion => completion.Kind));
    }

    [Fact]
    public void Each_fsync_of_a_long_backlog_is_reported_so_that_a_slow_disk_does_not_seem_to_hang()
    {
        using var lane = new LogLane(Files(), new PeerOptions(), new FailingFileEvents());
        var done = new List<DiskCompletion>();

        for (var zxid = Z.Of(3, 1); zxid <= Z.Of(3, 5); zxid = zxid.Next)
            Assert.True(lane.TryDo(new DiskEffect(DiskEffectKind.Append, zxid, new byte[400_000]), done));

        Assert.Equal([Z.Of(3, 2), Z.Of(3, 4)], done.Select(completion => completion.Zxid));
    }

    [Fact]
    public void A_purge_deletes_files_that_only_older_snapshots_need()
    {
        using var lane = Snapshots();

        lane.Do(Of(DiskEffectKind.Purge, Z.Of(1, 9)), isGivenUp: false);

        Assert.Equal(["snapshot.100000009", "snapshot.200000003"], Names("snapshot."));
        Assert.Equal(["log.100000001", "log.200000001"], Names("log."));
        lane.Do(Of(DiskEffectKind.Purge, Z.Of(2, 3)), isGivenUp: false);
        Assert.Equal(["snapshot.200000003"], Names("snapshot."));
        Assert.Equal(["log.200000001"], Names("log."));
    }

    [Fact]
    public void A_purge_deletes_nothing_once_the_history_was_replaced()
    {
        using var lane = Snapshots();

        lane.Do(Of(DiskEffectKind.Purge, Z.Of(2, 1)), isGivenUp: false);

        Assert.Equal(3, Names("snapshot.").Length);
    }

    // Each epoch starts with counter 1, so the log alone does not show that the end of the previous epoch is missing.
    [Fact]
    public void The_log_is_used_only_if_it_has_all_that_the_peer_remembers()
    {
        var files = new HistoryFiles(_disk, LogFiles.Directory, LogFiles.Directory, 1024 * 1024);

        Assert.Equal(7, Read([(Z.Of(1, 6), Z.Of(1, 9)), (Z.Of(2, 1), Z.Of(2, 3))]));
        Assert.Null(Read([(Z.Of(1, 6), Z.Of(1, 12)), (Z.Of(2, 1), Z.Of(2, 3))]));
        Assert.Null(Read([(Z.Of(2, 1), Z.Of(2, 4))]));
        Assert.Equal(0, Read([]));

        int? Read((Zxid First, Zxid Last)[] runs)
        {
            var count = 0;
            return files.Read(runs, (_, _) => ++count > 0) ? count : null;
        }
    }

    private static DiskEffect Of(DiskEffectKind kind, Zxid zxid) => new(kind, zxid, default);

    private string[] Names(string prefix) =>
        [.. _disk.List(LogFiles.Directory).Where(name => name.StartsWith(prefix, StringComparison.Ordinal))];

    private SnapshotLane Snapshots() => new(Files(), new FailingFileEvents());

    private ServerFiles Files() => new(_disk, LogFiles.Directory, LogFiles.Directory);
}

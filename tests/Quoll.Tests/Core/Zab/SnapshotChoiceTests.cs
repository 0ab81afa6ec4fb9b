using Quoll.Protocol;

namespace Quoll.Tests.Core.Zab;

/// <summary>Server 1 is down while server 3 logs writes of 1 KB. A log of 32 KB counts as large.</summary>
public sealed class SnapshotChoiceTests : IDisposable
{
    private static readonly string Value = new('x', 1024);

    private readonly SteppedEnsemble _ensemble =
        new(SteppedServer.Config(3), options => options with { LargeLog = 32 * 1024 });

    public SnapshotChoiceTests()
    {
        _ensemble.Run(1_000);
        _ensemble.Write(3, "/state");
        _ensemble.Stop(1);
    }

    [Theory]
    [InlineData(50, false, 1)]
    [InlineData(20, false, 0)]
    [InlineData(50, true, 0)]
    public void Only_a_large_log_of_a_much_smaller_tree_is_replaced_by_a_snapshot(int writes, bool grows, int snapshots)
    {
        Write(writes, grows);

        Assert.Equal(snapshots, SnapshotsSentWithin(1_000));
        Assert.Empty(_ensemble[1].FilesAside);
    }

    [Theory]
    [InlineData(1, 1)]
    [InlineData(50, 2)]
    public void The_leader_writes_another_snapshot_only_if_much_was_logged_after_its_newest(int writes, int written)
    {
        Write(50);
        _ensemble[3].Do(peer => peer.BeginSnapshot());
        Write(writes);

        Assert.Equal(1, SnapshotsSentWithin(1_000));
        Assert.Equal(written, _ensemble[3].Peer.Introspection.SnapshotsBegun);
    }

    [Fact]
    public void A_restarted_leader_knows_the_size_of_its_log()
    {
        Write(50);
        _ensemble.Crash(2, 3);
        _ensemble.Start(2, 3);

        Assert.Equal(1, SnapshotsSentWithin(3_000));
    }

    [Fact]
    public void The_learner_gets_the_log_if_the_leader_cannot_write_a_snapshot()
    {
        Write(50);
        _ensemble[3].Do(peer =>
        {
            // The disk never completes this snapshot, and no other can begin.
            peer.BeginSnapshot();
            peer.Outbox.Disk.Effects.Clear();
        });

        Assert.Equal(0, SnapshotsSentWithin(25_000));
    }

    public void Dispose() => _ensemble.Dispose();

    private void Write(int count, bool grows = false)
    {
        var client = _ensemble.Client(3);
        for (var i = 0; i < count; i++)
        {
            var write = grows ? Ask.Create($"/{i}", Value) : Ask.SetData("/state", Value);
            Assert.Equal(ErrorCode.Ok, _ensemble.Ask(client, write));
        }
    }

    private long SnapshotsSentWithin(int milliseconds)
    {
        _ensemble.Start(1);
        _ensemble.Run(milliseconds);
        Assert.True(_ensemble[1].Peer.Serves);
        _ensemble.AssertSame();
        return _ensemble[3].Peer.Introspection.Protocol.Snapshots;
    }
}

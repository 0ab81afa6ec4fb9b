using Microsoft.Extensions.Logging.Abstractions;
using Quoll.Core;
using Quoll.Hosting;
using Quoll.Server.Peers;
using Quoll.Tests.Core.Zab;
using Quoll.Tests.Storage;

namespace Quoll.Tests.Server.Peers;

/// <summary>The check of a snapshot whose transfer has ended early.</summary>
public sealed class HistorySenderTests
{
    // The snapshot is longer than one block, so its checksum comes after the first chance to stop.
    private const int Znodes = 5_000;

    // An intact snapshot must stay in use, because a full disk could not take another.
    [Theory]
    [InlineData(false, false, false)]
    [InlineData(true, false, true)]
    [InlineData(true, true, false)]
    public void It_reports_only_damage_and_ends_when_the_server_stops(bool isFlipped, bool stops, bool reports)
    {
        var zxid = Z.Of(1, Znodes);
        var disk = new DataDirectory().Log(1, 1, Znodes).Snapshot(zxid).Disk;
        var path = LogFiles.PathOf($"snapshot.{zxid.Value:x}");
        if (isFlipped)
            disk.FlipBit(path, 8L * (disk.Get(path).AsSpan().IndexOf("/n1-"u8) + 1));
        var files = new ServerFiles(disk, LogFiles.Directory, LogFiles.Directory);
        var sender = new HistorySender(files, 1024 * 1024, NullLogger.Instance);
        if (stops)
            sender.Stop();

        Assert.Equal(reports, sender.IsDamaged(new PeerEffect(PeerEffectKind.SendSnapshot, null, From: zxid), "host2"));
    }
}

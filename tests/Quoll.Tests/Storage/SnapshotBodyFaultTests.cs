using Quoll.Hosting;
using Quoll.Protocol;
using Quoll.Storage;

namespace Quoll.Tests.Storage;

/// <summary>A leader must not report that it has sent a tree if the snapshot is gone or incomplete.</summary>
public sealed class SnapshotBodyFaultTests
{
    private const string Folder = "/data";
    private readonly MemoryDisk _disk = new();

    public SnapshotBodyFaultTests() => _disk.CreateDirectory(Folder);

    [Fact]
    public void A_missing_snapshot_is_not_sent() => Assert.False(Read());

    [Fact]
    public void A_snapshot_that_ends_within_its_tree_is_an_error()
    {
        using (var writer = new SnapshotFileWriter(_disk, Folder, new Zxid(1), SnapshotCompression.None))
        {
            writer.Write(new byte[2 * sizeof(int)]);   // no sessions and no ACLs
            writer.Complete();
        }

        var error = Assert.Throws<InvalidDataException>(() => Read());
        Assert.Contains("the file ends", error.Message, StringComparison.Ordinal);
    }

    private bool Read() => SnapshotBody.Read(_disk, Folder, new Zxid(1), _ => true);
}

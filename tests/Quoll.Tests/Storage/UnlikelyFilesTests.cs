using Quoll.Core;
using Quoll.Core.Tree;
using Quoll.Hosting;
using Quoll.Protocol;
using Quoll.Storage;

namespace Quoll.Tests.Storage;

/// <summary>Files with valid checksums and impossible content, written by a broken or a malicious program.</summary>
public class UnlikelyFilesTests
{
    private static readonly string Directory = LogFiles.Directory;
    private readonly MemoryDisk _disk = new();

    public UnlikelyFilesTests() => _disk.CreateDirectory(Directory);

    public static TheoryData<string, byte[]> Unreadable => new()
    {
        { "has the unknown type 99", Txns.Of(2, (OpCode)99, static (ref _) => { }) },
        { "Malformed", Txns.Of(2, OpCode.SetData, static (ref writer) => writer.WriteInt(100)) },
        { "Malformed", Txns.Multi(2, Txns.Of(2, OpCode.Delete, static (ref _) => { })) },
        { "has the unknown type 14", Txns.Multi(2, Txns.Multi(2)) },
        { "IsPlace", Txns.Create(2, "a", -1) },
        { "IsPlace", Txns.Create(2, "/", -1) },
        { "IsPlace", Txns.Create(2, "//a", -1) },
        { "IsPlace", Txns.Create(2, "/a/", -1) },
    };

    public static TheoryData<byte[]> DeletesOfZookeeper =>
    [
        Txns.Delete(1, "/zookeeper"),
        Txns.Multi(1, Txns.Delete(1, "/zookeeper")),
        Txns.CloseSession(1, 9, "/zookeeper"),
    ];

    [Theory]
    [MemberData(nameof(Unreadable))]
    public void An_impossible_transaction_prevents_the_start_and_is_reported_with_file_and_offset(string why, byte[] txn)
    {
        new SnapshotBuilder(0).Write(_disk);
        var fine = Txns.Create(1, "/fine", 1);
        var path = LogFiles.Write(_disk, LogFiles.Unpadded, fine, txn);

        var refusal = Assert.Throws<StorageException>(() => RecoveredDirectory.From(_disk));
        var offset = TxnLogFormat.HeaderLength + TxnLogFormat.PrefixLength + fine.Length + 1;
        Assert.Contains($"{path}: offset {offset}:", refusal.Message, StringComparison.Ordinal);
        Assert.Contains(why, refusal.Message, StringComparison.Ordinal);
    }

    // The tree would find /a by these paths, and then count the size of its data wrongly.
    [Theory]
    [InlineData("a")]
    [InlineData("//a")]
    public void A_logged_delete_of_an_invalid_path_deletes_nothing(string path)
    {
        new SnapshotBuilder(0).Znode("/a").Write(_disk);
        LogFiles.Write(_disk, LogFiles.Unpadded, Txns.Delete(1, path));

        Assert.NotNull(RecoveredDirectory.From(_disk).Znode("/a"));
    }

    // A load of the next snapshot would create it again, with another digest.
    [Theory]
    [MemberData(nameof(DeletesOfZookeeper))]
    public void A_logged_delete_of_the_built_in_znodes_parent_deletes_nothing(byte[] txn)
    {
        new SnapshotBuilder(0).Write(_disk);
        LogFiles.Write(_disk, LogFiles.Unpadded, txn);

        Assert.NotNull(RecoveredDirectory.From(_disk).Znode("/zookeeper/quota"));
    }

    [Theory]
    [InlineData("a")]
    [InlineData("//")]
    [InlineData("//a")]
    [InlineData("/a/")]
    public void A_snapshot_with_an_invalid_path_is_not_used(string path) =>
        AssertRefused(new SnapshotBuilder(5).Znode(path), "is not a valid path");

    [Fact]
    public void A_snapshot_with_a_duplicate_znode_is_not_used() =>
        AssertRefused(new SnapshotBuilder(5).Znode("/a").Znode("/b").Znode("/a"), "/a occurs twice");

    [Fact]
    public void A_snapshot_with_a_duplicate_acl_is_not_used() =>
        AssertRefused(new SnapshotBuilder(5).Acl(7, Txns.Open).Acl(7, Txns.Open), "7 occurs twice");

    // The end of the session would try to delete the znode, again and again.
    [Theory]
    [InlineData("")]
    [InlineData("/zookeeper")]
    public void A_snapshot_in_which_a_session_owns_a_permanent_znode_is_not_used(string path) =>
        AssertRefused(new SnapshotBuilder(5).Session(9).Znode(path, owner: 9), "owner 0x9");

    // The ACL that replaced the unknown one belonged only to the first znode, and was removed with it.
    [Fact]
    public void A_built_in_znode_may_occur_twice_with_an_unknown_acl()
    {
        new SnapshotBuilder(5).Znode("/zookeeper", aclKey: 77).Znode("/zookeeper", aclKey: 77).Write(_disk);

        Assert.NotNull(RecoveredDirectory.From(_disk).Znode("/zookeeper"));
    }

    [Fact]
    public void A_damaged_length_in_a_snapshot_is_refused_before_much_is_read()
    {
        var path = new SnapshotBuilder(5).Znode("/a").Znode("/b", data: new string('x', 32 * 1024 * 1024)).Write(_disk);
        var bytes = _disk.Get(path);
        var at = bytes.AsSpan().IndexOf("\0\0\0\u0002/a\0\0\0\u0004data"u8) + 6;
        bytes[at] = 1;   // 16 MB and 4
        _disk.Put(path, bytes);

        var allocated = GC.GetAllocatedBytesForCurrentThread();
        using (var reader = new SnapshotReader(_disk, path, LogFiles.MaxTxn))
        {
            var loader = new SnapshotLoader(new Database(new PeerOptions()), new Zxid(5));
            var refusal = Assert.Throws<InvalidDataException>(() => reader.ReadAll(loader));
            Assert.Contains($"{path}: offset", refusal.Message, StringComparison.Ordinal);
        }

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - allocated, 0, 8 * 1024 * 1024);
    }

    private void AssertRefused(SnapshotBuilder snapshot, string why)
    {
        var path = snapshot.Write(_disk);
        var refusal = Assert.Throws<StorageException>(() => RecoveredDirectory.From(_disk));
        Assert.Contains($"{path}: offset", refusal.Message, StringComparison.Ordinal);
        Assert.Contains(why, refusal.Message, StringComparison.Ordinal);
    }
}

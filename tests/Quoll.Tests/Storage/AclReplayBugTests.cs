using System.Text;
using Quoll.Core.Access;
using Quoll.Core.Tree;
using Quoll.Hosting;
using Quoll.Protocol;
using Quoll.Protocol.Records;
using Quoll.Storage;

namespace Quoll.Tests.Storage;

/// <summary>Bugs of Apache's servers with ACLs that a snapshot refers to and does not contain.</summary>
public class AclReplayBugTests
{
    private static readonly string Directory = LogFiles.Directory;
    private static readonly AclRow[] First = [new(Permissions.All, "digest", "first:x")];
    private static readonly AclRow[] Second = [new(Permissions.Read, "digest", "second:y")];
    private readonly MemoryDisk _disk = new();

    // The table of ACLs was written before a znode with a new ACL, and the znode could not be read after a load.
    [Fact]
    public void ZOOKEEPER_3306_an_acl_that_the_table_lacks_is_restored_from_the_log()
    {
        Snapshot(5).Acl(1, First).Znode("/a", 1, aclKey: 1).Znode("/b", 6, aclKey: 2).Znode("/c", 2, aclKey: 3).Write(_disk);
        Log(Txns.Create(6, "/b", 2, Second), Txns.SetAcl(7, "/c", Second, 1));

        Assert.Equal([First, Second, Second], [AclOf("/a"), AclOf("/b"), AclOf("/c")]);
    }

    [Fact]
    public void ZOOKEEPER_3306_a_znode_whose_acl_is_lost_is_closed_to_all_but_the_super_user()
    {
        Snapshot(5).Znode("/a", 1, aclKey: 9).Write(_disk);
        Log(Txns.SetData(6, "/a", "x", 1), Txns.Create(7, "/a/b", 1), Txns.Delete(8, "/a/b"));

        var recovered = RecoveredDirectory.From(_disk);
        var tree = recovered.State.Database.Tree;
        var acl = tree.Acls[tree[tree.Find("/a"u8)].Acl];
        var access = new AccessControl(RecoveredDirectory.Options);
        Assert.False(access.Allows(acl, Permissions.All, [new ProvedIdentity("ip", "10.0.0.1")]));
        Assert.True(access.Allows(acl, Permissions.All, [new ProvedIdentity("super", "")]));
        Assert.Equal(new Zxid(8), recovered.Report.LastZxid);
    }

    // A create that was replayed over an existing znode left it with a deleted ACL, and the next snapshot could not be loaded.
    [Fact]
    public void ZOOKEEPER_4846_a_replayed_create_sets_the_znodes_acl()
    {
        Snapshot(5).Acl(1, First).Acl(2, Second).Znode("/a", 6, aclKey: 2).Znode("/b", 2, aclKey: 1).Write(_disk);
        Log(Txns.Create(6, "/a", 2, First), Txns.SetAcl(7, "/a", Second, 1), Txns.SetAcl(8, "/a", First, 2), Txns.Delete(9, "/b"));

        Assert.Equal(First, AclOf("/a"));
        var expected = RecoveredDirectory.From(_disk).Dump;
        using (var server = new ServerOnDisk(_disk))
            server.WriteSnapshot();
        Assert.Equal(new Zxid(9), RecoveredDirectory.From(_disk).Report.SnapshotZxid);
        Assert.Equal(expected, RecoveredDirectory.From(_disk).Dump);
    }

    // The replay stored new ACLs under keys that later znodes of the snapshot use for other ACLs.
    [Fact]
    public void ZOOKEEPER_4689_a_missing_acl_is_never_replaced_by_a_new_one_of_the_replay()
    {
        Snapshot(5).Acl(1, First).Znode("/a", 1, aclKey: 1).Znode("/late", 7, aclKey: 2).Znode("/later", 8, aclKey: 3).Write(_disk);
        Log(Txns.Create(6, "/new", 1, Second), Txns.Create(7, "/other", 2, [new(Permissions.Write, "ip", "10.0.0.9")]));

        var closed = AclOf("/late");
        Assert.Equal(Permissions.None, Assert.Single(closed).Permissions);
        Assert.Equal(closed, AclOf("/later"));
        Assert.Equal(Second, AclOf("/new"));
    }

    [Fact]
    public void ZOOKEEPER_4689_keys_may_be_large_and_two_keys_may_have_the_same_acl()
    {
        Snapshot(5).Acl(long.MaxValue, First).Acl(7, First).Acl(1L << 40, Second)
            .Znode("/a", 1, aclKey: long.MaxValue).Znode("/b", 1, aclKey: 7).Znode("/c", 1, aclKey: 1L << 40).Write(_disk);

        Assert.Equal([First, First, Second], [AclOf("/a"), AclOf("/b"), AclOf("/c")]);
    }

    [Fact]
    public void An_acl_without_znodes_is_removed()
    {
        Snapshot(5).Acl(1, First).Acl(2, Second).Znode("/a", 1, aclKey: 1).Write(_disk);
        Log(Txns.Delete(6, "/a"));

        // Only the ACL of /zookeeper/config is left.
        Assert.DoesNotContain(RecoveredDirectory.From(_disk).State.Database.Tree.Acls.All(), acl => acl.List.Entries[0].Scheme == "digest");
    }

    [Fact]
    public void A_refused_request_leaves_no_acl_behind()
    {
        using var server = new ServerOnDisk(_disk);
        var client = server.Connect();
        server.Sync();
        var before = server.State.Database.Tree.Acls.All().Count();
        for (var i = 0; i < 10; i++)
        {
            var acl = new AclList([new AclRow(Permissions.Read, "ip", $"10.0.0.{i}")]);
            Assert.Equal(ErrorCode.NoNode, server.Ask(client, OpCode.Create, (ref writer) =>
                writer.Write(new CreateRequest("/no/parent"u8.ToArray(), default, acl.Vector, 0))));
            Assert.Equal(ErrorCode.NoNode, server.Ask(client, OpCode.SetAcl, (ref writer) =>
                writer.Write(new SetAclRequest("/no/parent"u8.ToArray(), acl.Vector, -1))));
        }

        Assert.Equal(before, server.State.Database.Tree.Acls.All().Count());
    }

    private static SnapshotBuilder Snapshot(long zxid) => new SnapshotBuilder(zxid).Znode("/zookeeper", 0);

    private void Log(params byte[][] txns)
    {
        using var log = new TxnLog(_disk, Directory, LogFiles.Padded);
        foreach (var txn in txns)
            log.Append(Txns.ZxidOf(txn), txn);
        log.Sync();
    }

    private AclRow[] AclOf(string path)
    {
        var tree = RecoveredDirectory.From(_disk).State.Database.Tree;
        return tree.Acls[tree[tree.Find(Encoding.UTF8.GetBytes(path))].Acl].Entries;
    }
}

using Quoll.Protocol;
using Quoll.Protocol.Records;
using Quoll.TestKit;

namespace Quoll.Fuzz.Targets;

/// <summary>Requests as frames without their lengths; at least one of each kind.</summary>
internal static class Requests
{
    private static readonly AclLine[] Guarded =
        [new(31, "digest", "bob:Y2Fz"), new(1, "ip", "10.0.0.0/8"), new(31, "auth", "")];

    public static byte[] Connect() => Ask.Connect(timeout: 10_000).ToArray();

    public static byte[] Of(int xid, Ask ask) => ask.WithXid(xid).ToArray();

    public static byte[] Create(int xid, string path, string? data = "data", CreateMode mode = CreateMode.Persistent) =>
        Of(xid, Ask.Create(path, data, mode));

    public static byte[] GetData(int xid, string path, bool watch = false) => Of(xid, Ask.GetData(path, watch));

    public static IEnumerable<byte[]> Changes() =>
    [
        Create(1, "/a"), Create(2, "/a/b", null), Create(3, "/a/s-", "", CreateMode.PersistentSequential),
        Create(4, "/e", "mine", CreateMode.Ephemeral), Create(5, "/e-", "", CreateMode.EphemeralSequential),
        Of(6, Ask.Create2("/two", "2")),
        Of(7, Ask.CreateContainer("/box")),
        Of(8, new Ask(OpCode.CreateTtl, new Bytes().Raw(Ask.Create("/ttl", "t", CreateMode.PersistentTtl).Body)
            .Long(5000))),
        Of(9, Ask.Create("/guarded", "g", CreateMode.Persistent, Guarded)),
        Of(10, Ask.SetData("/a", "new")),
        Of(11, Ask.SetAcl("/a/b", 0, Guarded)),
        Of(12, Ask.Delete("/two", 0)),
        Create(13, "/zookeeper/quota/a", ""), Create(14, "/zookeeper/quota/a/zookeeper_limits", "count=5,bytes=100=;byteHardLimit=200"),
        Create(15, "/zookeeper/quota/a/zookeeper_stats", "count=0,bytes=0"), Create(16, "/a/counted", "12345"),
        Of(17, Multi("/m", version: -1)),
        Of(18, Multi("/n", version: 77)),
        Of(19, Ask.Reconfig("", "", "", 0)),
    ];

    public static IEnumerable<byte[]> Questions() =>
    [
        GetData(30, "/a", watch: true), Of(31, Ask.Exists("/gone", watch: true)),
        Of(32, Ask.GetChildren("/", watch: true)), Of(33, Ask.GetChildren2("/a", watch: true)),
        Of(34, Ask.GetAcl("/guarded")), Of(35, Ask.Sync("/")), Of(36, Ask.GetEphemerals("/")),
        Of(37, Ask.GetAllChildrenNumber("/")), Of(-2, Ask.Ping),
        Of(38, Ask.WhoAmI),
        Of(39, Ask.AddWatch("/a", 1)),
        Of(40, Ask.CheckWatches("/a", WatcherType.Data)),
        Of(41, Ask.RemoveWatches("/a", WatcherType.Any)),
        Of(42, Ask.MultiRead(Ask.GetData("/a"), Ask.GetChildren("/a"), Ask.Exists("/a"))),
        Of(50, Ask.Multi(
            Ask.CreateIfNotExists("/a"), Ask.CreateIfNotExists("/a/k"), Ask.CreateIfNotExists("/a/k/l"),
            Ask.RemoveRecursive("/a/k", 9), Ask.CheckNotExists("/a/k"))),
        Of(51, Ask.CreateIfNotExists("/k")),
        Of(52, Ask.FilteredList("/a", (byte)ListFilter.Ephemeral, watch: true)),
        Of(53, Ask.RemoveRecursive("/k", 9)),
        Of(-8, SetWatches(OpCode.SetWatches2, lists: 5)),
        Of(-8, SetWatches(OpCode.SetWatches, lists: 3)),
        Of(-4, Ask.AddAuth("digest", "bob:pw")),
        Of(43, new Ask(OpCode.Sasl, new Bytes().Int(0))), Of(44, Ask.Close),
    ];

    private static Ask Multi(string path, int version) =>
        Ask.Multi(Ask.Create(path, "m"), Ask.Check("/a", version), Ask.SetData("/a", null), Ask.Delete(path));

    private static Ask SetWatches(OpCode op, int lists) =>
        new(op, Enumerable.Range(0, lists).Aggregate(new Bytes().Long(1), (body, _) => body.Strings("/a", "/gone")));
}

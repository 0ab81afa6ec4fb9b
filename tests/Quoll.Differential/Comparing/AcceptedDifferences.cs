using Quoll.Differential.Ops;
using Quoll.Differential.Wire;

namespace Quoll.Differential.Comparing;

/// <summary>The behaviour that a server is known to have.</summary>
public enum ServerKind
{
    /// <summary>Unknown: no difference is accepted, and nothing dangerous is sent.</summary>
    Unspecified,

    /// <summary>Apache ZooKeeper 3.8.0.</summary>
    Apache38,

    /// <summary>Apache ZooKeeper 3.9.</summary>
    Apache39,

    /// <summary>Quoll: like 3.9, except where upstream itself reports a bug.</summary>
    Quoll,
}

/// <summary>Requests that the generator must omit, so that two servers can be compared.</summary>
[Flags]
internal enum Restrictions
{
    None = 0,
    WatchesApartFromAcls = 1,
    OneWatchModePerSlot = 2,
    NoCheckWatches = 4,
    ClassicWatcherTypes = 8,
    PlainMultiCreates = 16,
    MatchingFlags = 32,
    NoIpv6Acls = 64,
    NoLoneCheck = 128,
    NoTruncatedWrites = 256,
    NoNullWatchPaths = 512,
    NoNullPathsInMulti = 1024,
    NoServerRequests = 2048,
    NoSurrogatesInAcls = 4096,
    SetWatchesApartFromAcls = 8192,
}

/// <summary>A known difference between two kinds of servers, in either order, and the narrowest exception for it.</summary>
internal sealed record AcceptedDifference(string Name, string Reason, string Reference, (ServerKind A, ServerKind B)[] Between)
{
    /// <summary>Requests that must not be sent, because the difference would spread beyond one reply.</summary>
    public Restrictions Restricts { get; init; }

    /// <summary>Applied to the lines of both sides before they are compared.</summary>
    public Func<Op, Line, Line>? Soften { get; init; }

    /// <summary>Whether these two lines, the older server's first, show the known difference.</summary>
    public Func<Op, Line, Line, bool>? Excuses { get; init; }
}

/// <summary>All accepted differences. Nothing else in the tester depends on versions.</summary>
internal static class AcceptedDifferences
{
    private static readonly (ServerKind, ServerKind)[] OldNew =
        [(ServerKind.Apache38, ServerKind.Apache39), (ServerKind.Apache38, ServerKind.Quoll)];

    private static readonly (ServerKind, ServerKind)[] ApacheQuoll =
        [(ServerKind.Apache38, ServerKind.Quoll), (ServerKind.Apache39, ServerKind.Quoll)];

    private static readonly (ServerKind, ServerKind)[] AroundApache39 =
        [(ServerKind.Apache38, ServerKind.Apache39), (ServerKind.Apache39, ServerKind.Quoll)];

    private static readonly AcceptedDifference[] All =
    [
        new(
            "event-zxid",
            "Events carry -1 before 3.9.0, and the zxid of their transaction since.",
            "ZOOKEEPER-4655",
            OldNew)
        {
            Soften = (_, line) => line.IsEvent ? line.Map((name, value) => name == "zxid" ? "any" : value) : line,
        },
        new(
            "event-acl",
            "Since 3.9.2 events for nodes that the watcher may not read are not sent.",
            "CVE-2024-23944",
            OldNew)
        {
            Restricts = Restrictions.WatchesApartFromAcls,
        },
        new(
            "missed-event-acl",
            "After setWatches, Apache sends missed events for nodes that the client may not read. Quoll drops them.",
            "DataTree.setWatches",
            ApacheQuoll)
        {
            Restricts = Restrictions.SetWatchesApartFromAcls,
        },
        new(
            "exists-acl",
            "Since 3.9.2 exists needs READ on the node.",
            "ZOOKEEPER-2590",
            OldNew)
        {
            Excuses = (op, old, now) => op is RequestOp { Type: Opcode.Exists } && old.Error == 0 && now.Error == -102,
        },
        new(
            "watch-modes",
            "Before 3.9.0 the last mode of a watch replaces the others on its path.",
            "ZOOKEEPER-4466",
            OldNew)
        {
            Restricts = Restrictions.OneWatchModePerSlot,
        },
        new(
            "check-watches",
            "3.8.0 answers OK when any connection watches the path.",
            "WatchManager.containsWatcher",
            OldNew)
        {
            Restricts = Restrictions.NoCheckWatches,
        },
        new(
            "watcher-types",
            "Watcher types 4 and 5 exist since 3.9.0, and types 1 and 2 do not remove persistent watches.",
            "ZOOKEEPER-4471, ZOOKEEPER-4472",
            OldNew)
        {
            Restricts = Restrictions.ClassicWatcherTypes,
        },
        new(
            "multi-create2",
            "3.8.0 treats create2 in a multi as create, and its result has no Stat.",
            "ZOOKEEPER-4026",
            OldNew)
        {
            Soften = (op, line) => op is RequestOp { Type: Opcode.Multi } multi ? WithoutCreate2(multi, line) : line,
        },
        new(
            "multi-create-parse",
            "Odd flags and a null ACL vector in a multi: in 3.8.0 only the op fails, since then the whole request.",
            "ZOOKEEPER-4026",
            OldNew)
        {
            Restricts = Restrictions.PlainMultiCreates,
        },
        new(
            "multi-null-path",
            "A null path in a multi: 3.8.0 skips a zxid and sends an empty result list with -5.",
            "PrepRequestProcessor.getPendingChanges",
            OldNew)
        {
            Restricts = Restrictions.NoNullPathsInMulti,
        },
        new(
            "ip-acl-v6",
            "IPv6 addresses are parsed only since 3.9.4.",
            "ZOOKEEPER-4240",
            OldNew)
        {
            Restricts = Restrictions.NoIpv6Acls,
        },
        new(
            "unparsed-write",
            "A write that cannot be parsed uses a new zxid in 3.8.0, and the current one in 3.9.",
            "PrepRequestProcessor.pRequestHelper",
            AroundApache39)
        {
            Restricts = Restrictions.NoTruncatedWrites,
        },
        new(
            "unreadable-multi",
            "A multi with a null path or ACL list: 3.9 answers -5 under the current zxid, Quoll under a new one, as for every write.",
            "PrepRequestProcessor.pRequestHelper",
            [(ServerKind.Apache39, ServerKind.Quoll)])
        {
            Restricts = Restrictions.PlainMultiCreates | Restrictions.NoNullPathsInMulti,
        },
        new(
            "flags",
            "Upstream accepts a create opcode with another opcode's flags, and then contradicts itself; Quoll refuses this.",
            "reference 3.4",
            ApacheQuoll)
        {
            Restricts = Restrictions.MatchingFlags,
        },
        new(
            "server-requests",
            "Apache accepts createSession and deleteContainer from clients, so any client can delete znodes past their ACLs; "
                + "Quoll answers Unimplemented and closes the connection, as for any unknown request.",
            "Request.isValid",
            ApacheQuoll)
        {
            Restricts = Restrictions.NoServerRequests,
        },
        new(
            "acl-surrogates",
            "Apache reads back a character above U+FFFF as two U+FFFD: an id that contains one changes after a restart, "
                + "on other servers, and at once in a multi. In Quoll it does not change.",
            "BinaryOutputArchive.stringToByteBuffer",
            ApacheQuoll)
        {
            Restricts = Restrictions.NoSurrogatesInAcls,
        },
        new(
            "null-watch-path",
            "A persistent watch on a null path means that 3.8.0 never closes the connection.",
            "WatcherModeManager.Key.equals",
            [])
        {
            Restricts = Restrictions.NoNullWatchPaths,
        },
        new(
            "lone-check",
            "Check outside a multi corrupts 3.8.0's log.",
            "ZOOKEEPER-2623",
            [])
        {
            Restricts = Restrictions.NoLoneCheck,
        },
    ];

    /// <summary>The accepted differences of these two servers; none if they are of one kind.</summary>
    public static IReadOnlyList<AcceptedDifference> For(ServerKind left, ServerKind right) =>
        [.. All.Where(rule => rule.Between.Contains((left, right)) || rule.Between.Contains((right, left)))];

    public static Restrictions RestrictionsFor(ServerKind left, ServerKind right)
    {
        var all = For(left, right).Aggregate(Restrictions.None, (sum, rule) => sum | rule.Restricts);

        // Rules without kinds are not differences but dangers. These requests are sent only if both servers are known to survive them.
        var robust = left is ServerKind.Apache39 or ServerKind.Quoll && right is ServerKind.Apache39 or ServerKind.Quoll;
        return robust ? all : All.Where(rule => rule.Between.Length == 0).Aggregate(all, (sum, rule) => sum | rule.Restricts);
    }

    private static Line WithoutCreate2(RequestOp multi, Line line)
    {
        for (var i = 0; i < multi.SubTypes.Count; i++)
        {
            var at = $"[{i}]";
            if (multi.SubTypes[i] == Opcode.Create2 && line[at] is "1/0/0" or "15/0/0")
                line = line.Map((name, value) => Create2Field(at, name, value));
        }

        return line;
    }

    private static string? Create2Field(string at, string name, string value)
    {
        if (name == at)
            return "create2";

        return name == at + "path" || !name.StartsWith(at, StringComparison.Ordinal) ? value : null;
    }
}

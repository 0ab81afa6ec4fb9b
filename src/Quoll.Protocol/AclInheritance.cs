using System.Text;

namespace Quoll.Protocol;

/// <summary>
/// The ACL that a parent passes on, and the key <c>inheritAcls</c>: below its roots, the leader treats an open ACL as
/// none. Elsewhere, clients copy that ACL themselves.
/// </summary>
internal sealed class AclInheritance
{
    public const string Key = "inheritAcls";
    public const string RefusalKey = "inheritAcls.refuseOpening";
    public const string Expected = "paths such as /app,/other, without a final slash, blanks, quotes or any of ;#*$";

    /// <summary>A server whose leader has the key answers <c>getACL</c> of this path with the leader's value.</summary>
    public const string ReportPath = "/zookeeper/inheritAcls";

    /// <summary>Here a server answers with the value that it would apply as the leader, if that differs.</summary>
    public const string OwnValuePath = ReportPath + "/own";

    private const Permissions Changes = Permissions.All & ~Permissions.Read;
    private static readonly AclRow[] Open = [new(Permissions.All, "world", "anyone")];
    private readonly byte[][] _encoded;

    private AclInheritance(IEnumerable<string> roots)
    {
        Roots = [.. roots.Distinct().Order(StringComparer.Ordinal)];
        _encoded = [.. Roots.Select(Encoding.UTF8.GetBytes)];
    }

    /// <summary>Grants nothing. An undo puts it before a temporary entry that names the writer itself.</summary>
    public static AclRow TemporaryMark { get; } = new(Permissions.None, "ip", "0.0.0.0/32");

    /// <summary>Stands for the creator's logins.</summary>
    public static AclRow[] Creator { get; } = [new(Permissions.All, "auth", "")];

    /// <summary>Sorted, so that a root comes before those below it.</summary>
    public IReadOnlyList<string> Roots { get; }

    public static AclRow[] ReportOf(AclInheritance? rule) => [new(Permissions.None, Key, $"{rule}")];

    /// <summary>Null for any other ACL: without the key, any client may have created a znode of that name.</summary>
    public static AclInheritance? FromReport(AclRow[] acl) =>
        acl is [{ Scheme: Key, Name: { } roots }] && TryParse(roots, out var rule) ? rule : null;

    /// <summary>Reads the key's value. An empty one is valid, and gives null.</summary>
    public static bool TryParse(string text, out AclInheritance? inheritance)
    {
        var roots = text.Split(',', StringSplitOptions.TrimEntries);
        inheritance = Array.TrueForAll(roots, IsValidRoot) ? new AclInheritance(roots) : null;
        return inheritance is not null || text.Length == 0;
    }

    /// <summary>True if anybody may change something. An empty list, which only files can have, allows all.</summary>
    public static bool IsOpen(AclRow[] acl) =>
        acl.Length == 0 || Array.Exists(acl, entry => (entry.Permissions & Changes) != 0 && IsForAnybody(entry));

    public static bool IsForAnybody(AclRow entry) => entry is { Scheme: "ip", Name: { } network }
        ? IpAddressText.TrySplit(network, out _, out var bits) && bits == 0
        : entry is { Scheme: "world", Name: "anyone" };

    /// <summary>The entries that children inherit: all but an undo's. Returns the same array if it has none.</summary>
    public static AclRow[] Lasting(AclRow[] acl) => Array.Exists(acl, IsTemporary)
        ? [.. acl.TakeWhile(entry => entry != TemporaryMark).Where(entry => !IsTemporary(entry))]
        : acl;

    /// <summary>
    /// The ACL of a child whose creator names none. Null if the parent has only temporary entries. Anybody may read
    /// <c>/</c> so that probes can list it, which must not make a top-level znode public. Nor may a drop box, which
    /// anybody may change, but only the named users may read.
    /// </summary>
    public static AclRow[]? PassedOn(AclRow[] parent, bool isRoot)
    {
        var acl = Lasting(parent);
        if (acl is [] && parent is not [])
            return null;
        if (!IsOpen(acl) && !isRoot)
            return acl;
        var named = Array.FindAll(acl, entry => !IsForAnybody(entry));
        if (!IsOpen(acl))
            return named is [] ? Creator : named;
        if (named is [] || Array.Exists(acl, LetsAnybodyRead))
            return Open;

        // If the named users create only by the entry for anybody, they keep its permissions.
        var shared = Array.Exists(named, entry => entry.Permissions.HasFlag(Permissions.Create))
            ? Permissions.None
            : acl.Where(IsForAnybody).Aggregate(Permissions.None, (all, entry) => all | entry.Permissions);
        return Array.ConvertAll(named, entry => entry with { Permissions = entry.Permissions | shared });
    }

    /// <summary>True if a closed ACL becomes an open one. The temporary entries of a copy do not count.</summary>
    public static bool Opens(AclRow[] before, AclRow[] after) => !StaysOpen(before) && StaysOpen(after);

    /// <summary>The highest root that is this path or above it; null if there is none.</summary>
    public string? RootOf(ReadOnlySpan<byte> path)
    {
        for (var i = 0; i < _encoded.Length; i++)
        {
            // The servers' own znodes are open by default, and quotas are created below them.
            if (Roots[i] == "/" ? !ZnodePath.IsWithin(path, "/zookeeper"u8) : ZnodePath.IsWithin(path, _encoded[i]))
                return Roots[i];
        }

        return null;
    }

    public bool Covers(string path) => RootOf(Encoding.UTF8.GetBytes(path)) is not null;

    public bool Includes(AclInheritance other) => other.Roots.All(Covers);

    public AclInheritance With(AclInheritance? other) => new(Roots.Concat(other?.Roots ?? []));

    public override string ToString() => string.Join(',', Roots);

    // A znode's name may have these characters, but here they are more likely a wrong separator, comment or pattern.
    private static bool IsValidRoot(string path) =>
        ZnodePath.IsValid(Encoding.UTF8.GetBytes(path)) && !path.Any(" \"';#*$".Contains);

    private static bool LetsAnybodyRead(AclRow entry) =>
        entry.Permissions.HasFlag(Permissions.Read) && IsForAnybody(entry);

    // An ACL that has only temporary entries is not an empty one.
    private static bool StaysOpen(AclRow[] acl) =>
        acl.Length == 0 || (Lasting(acl) is [_, ..] lasting && IsOpen(lasting));

    private static bool IsTemporary(AclRow entry) =>
        entry == TemporaryMark || TemporaryUser.Is(entry.Scheme, entry.Name);
}

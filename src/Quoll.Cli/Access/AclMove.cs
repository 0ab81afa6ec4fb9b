using Quoll.Client;
using Quoll.Protocol;

namespace Quoll.Cli;

/// <summary>Gives the permissions of one identity to another, in any ACL. A second time changes nothing.</summary>
/// <param name="from">The identity whose entries are moved.</param>
/// <param name="to">The identity that gets its permissions; null for none.</param>
/// <param name="keepsFrom">The entries of <paramref name="from"/> remain.</param>
internal sealed class AclMove((string Scheme, string Id) from, (string Scheme, string Id)? to, bool keepsFrom)
{
    /// <summary>Returns the new ACL, or null if it would be the same.</summary>
    public IReadOnlyList<AclEntry>? Apply(IReadOnlyList<AclEntry> acl)
    {
        var first = acl.ToList().FindIndex(entry => Is(entry, from));
        if (first < 0)
            return null;
        var moved = acl.ToList();
        if (to is { } other)
            Grant(moved, other, PermissionsOf(acl, from), first + 1);
        if (!keepsFrom)
            moved.RemoveAll(entry => Is(entry, from));
        return moved.SequenceEqual(acl) ? null : moved;
    }

    /// <summary>
    /// True if an entry may be one of the identity's. Servers replace the hashes of passwords by an x for clients without the permission to
    /// change the ACL.
    /// </summary>
    public bool MayBeHidden(IReadOnlyList<AclEntry> acl) =>
        from.Scheme == "digest" && acl.Any(entry => !Is(entry, from) && Is(entry, ("digest", $"{from.Id.Split(':')[0]}:x")));

    /// <summary>True if the new ACL is empty, or if no identity could change it any more.</summary>
    public static bool LocksOut(IReadOnlyList<AclEntry> before, IReadOnlyList<AclEntry> after) =>
        after.Count == 0 || (before.Any(IsAdmin) && !after.Any(IsAdmin));

    private static void Grant(List<AclEntry> acl, (string Scheme, string Id) identity, Permissions permissions, int place)
    {
        var own = acl.FindIndex(entry => Is(entry, identity));
        if (own < 0)
            acl.Insert(place, new AclEntry(permissions, identity.Scheme, identity.Id));
        else if (!PermissionsOf(acl, identity).HasFlag(permissions))
            acl[own] = acl[own] with { Permissions = acl[own].Permissions | permissions };
    }

    private static Permissions PermissionsOf(IEnumerable<AclEntry> acl, (string Scheme, string Id) identity) =>
        acl.Where(entry => Is(entry, identity)).Aggregate(Permissions.None, (all, entry) => all | entry.Permissions);

    private static bool Is(AclEntry entry, (string Scheme, string Id) identity) => (entry.Scheme, entry.Id) == identity;

    private static bool IsAdmin(AclEntry entry) => entry.Permissions.HasFlag(Permissions.Admin);
}

using Quoll.Client;
using Quoll.Protocol;

namespace Quoll.Tools.Subtrees;

/// <summary>Compares ACLs. Different identities count as different users, and <c>world</c> includes them all.</summary>
internal static class AclSets
{
    /// <summary>The server may hide the hashes of passwords in the present ACL.</summary>
    public static bool IsSame(IReadOnlyList<AclEntry> then, IReadOnlyList<AclEntry> now) =>
        then.SequenceEqual(now) || then.Select(Hide).SequenceEqual(now);

    /// <summary>True if an ACL gives somebody one of these permissions, and the other ACL does not.</summary>
    public static bool GrantsMore(
        IReadOnlyList<AclEntry> acl, IReadOnlyList<AclEntry> other, Permissions permissions) =>
        acl.Any(entry => !GrantedBy(other, entry).HasFlag(entry.Permissions & permissions));

    /// <summary>The entries that give one of these permissions to somebody to whom the other ACL does not.</summary>
    public static List<AclEntry> Surplus(
        IReadOnlyList<AclEntry> acl, IReadOnlyList<AclEntry> other, Permissions permissions) =>
        [.. acl.Where(entry => GrantsMore([entry], other, permissions))];

    /// <summary>The permissions that both ACLs grant.</summary>
    public static IEnumerable<AclEntry> Intersect(IReadOnlyList<AclEntry> one, IReadOnlyList<AclEntry> two) => one
        .Concat(two)
        .Select(entry => entry with { Permissions = GrantedBy(one, entry) & GrantedBy(two, entry) })
        .Where(entry => entry.Permissions != Permissions.None)
        .Distinct();

    /// <summary>True if both entries name the same digest user, with different hashes.</summary>
    public static bool HasOtherPassword(AclEntry one, AclEntry other) =>
        Names(Hide(one), Hide(other)) && !Names(one, other);

    /// <summary>The ACL as text, without the hashes of passwords.</summary>
    public static string Describe(IReadOnlyList<AclEntry>? acl) =>
        acl is null ? "(unreadable)" : AclText.Join(acl.Select(Hide));

    private static Permissions GrantedBy(IReadOnlyList<AclEntry> acl, AclEntry user) => acl
        .Where(entry => entry.Scheme == "world" || Names(entry, user) || Names(Hide(entry), user))
        .Aggregate(Permissions.None, (granted, entry) => granted | entry.Permissions);

    private static bool Names(AclEntry entry, AclEntry user) => (entry.Scheme, entry.Id) == (user.Scheme, user.Id);

    private static AclEntry Hide(AclEntry entry) =>
        entry.Scheme == "digest" ? entry with { Id = $"{entry.Id.Split(':')[0]}:x" } : entry;
}

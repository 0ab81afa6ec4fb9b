using Quoll.Client;
using Quoll.Protocol;
using Quoll.Protocol.Records;

namespace Quoll.Tools.Subtrees;

/// <summary>A znode in the source of a restore, and the one that is now at its path. Either may be missing.</summary>
internal sealed record ZnodePair(string Path, ZnodeCopy? Then, LiveZnode? Now)
{
    /// <summary>The znode is above the requested subtree, and is restored only because that needs a parent.</summary>
    public bool IsAncestor { get; init; }

    /// <summary>
    /// False if the source names no ACL. An existing znode then keeps its own. For a new one, see
    /// <see cref="InheritedAcls"/>.
    /// </summary>
    public bool HasAcl { get; init; } = true;

    /// <summary>The source's znode before an ACL was inherited.</summary>
    public ZnodeCopy? Original { get; init; }
}

/// <summary>A znode that exists in the target of a restore.</summary>
/// <param name="Stat">Its stat; null if the caller may not read it.</param>
/// <param name="Acl">Its ACL; null if the caller may not read it.</param>
/// <param name="HasOtherData">False if its data is known to be that of the source.</param>
internal sealed record LiveZnode(Stat? Stat, IReadOnlyList<AclEntry>? Acl, bool HasOtherData)
{
    /// <summary>True if this ACL may admit readers to the source's data whom the source's ACL excludes.</summary>
    public bool WouldExpose(ZnodeCopy then) =>
        HasOtherData && AclSets.GrantsMore(Acl ?? AclEntry.Open, then.Acl, Permissions.Read);
}

using System.Text;
using Quoll.Admin.Http;
using Quoll.Client;
using Quoll.Core.Tree;
using Quoll.Protocol;
using Quoll.Tools.Subtrees;

namespace Quoll.Admin.Api;

/// <summary>A request to bring back the znodes below a path as they were before a change.</summary>
/// <param name="Path">The path.</param>
/// <param name="Since">The zxid of that change.</param>
/// <param name="Until">The last zxid of the difference that the caller has seen.</param>
/// <param name="Alone">Only the znode at the path, and none below it.</param>
/// <param name="Deletes">Delete the znodes that are newer.</param>
internal sealed record UndoRequest(string Path, long Since, long Until, bool Alone, bool Deletes)
{
    /// <summary>Only create the missing znodes, by the rules of <c>quoll undelete</c>.</summary>
    public bool IsUndelete { get; init; }

    /// <inheritdoc cref="EarlierZnodes.Reserve"/>
    public Action<long>? Reserve { get; init; }

    /// <summary>True for the znodes that were asked for, and for their ancestors.</summary>
    public bool Concerns(string path) => ZnodePath.IsWithin(Path, path)
        || (!Alone && ZnodePath.IsWithin(path, Path) && !ZnodeCopy.IsOfServer(path));

    /// <summary>The highest missing ancestor, or the path itself if its parent exists. The root is empty.</summary>
    public string TopIn(DataTree tree)
    {
        var top = Path;
        while (tree.Find(Encoding.UTF8.GetBytes(ZnodePath.ParentOf(top))) == 0)
            top = ZnodePath.ParentOf(top);
        return top.TrimEnd('/');
    }
}

/// <summary>Pairs the earlier znodes of a request with the present ones, for a <see cref="RestorePlan"/>.</summary>
internal sealed class Undo(UndoRequest asked, Zxid planned)
{
    private readonly SortedDictionary<string, ZnodePair> _pairs = new(ZnodeCopy.WalkOrder);
    private ZnodePair? _parent;

    public IEnumerable<ZnodePair> Pairs => _pairs.Values;

    /// <summary>The last transaction that was read.</summary>
    public Zxid Planned => planned;

    /// <summary>A caller of the API need not have looked at the plan, so no ACL becomes wider.</summary>
    public RestoreRules Rules => asked.IsUndelete
        ? new(RestoreKind.Undo)
        {
            Parent = _parent,
            Remedy = "To complete the restore, repeat this undo.",
        }
        : new(RestoreKind.Undo, Overwrite.DataAndNarrowerAcl)
        {
            Deletes = asked.Deletes,
            Remedy =
                "To complete the restore, open the same comparison again, and restore the znodes that still differ.",
        };

    /// <summary>Sets <see cref="RestoreRules.Parent"/>; false if the plan does not get it.</summary>
    /// <exception cref="ApiException">The plan would refuse, and quote an ACL that the caller may not see.</exception>
    public bool AddParent(DataTree tree, string path, EarlierZnode then, bool isVisible)
    {
        var node = tree.Find(Encoding.UTF8.GetBytes(path));
        if (node == 0)
            return false;
        var (copy, live) = (CopyOf(path, then, new CreateOptions()), ZnodeReader.Compare(tree, node, then.Data));
        if (!isVisible && AclSets.GrantsMore(live.Acl!, copy.Acl, Permissions.Read))
            throw ApiException.NoAuth(
                $"Nothing was restored: the ACL of the parent {path} now lets more users list its children. "
                + "They would see the names of the restored znodes. Restrict that ACL, and try again.");
        _parent = isVisible ? new ZnodePair(path, copy, live) : null;
        return isVisible;
    }

    /// <summary>Adds a znode that has changed; false if the request does not affect it.</summary>
    /// <param name="tree">The znodes as they are now.</param>
    /// <param name="path">The znode's path.</param>
    /// <param name="then">The znode as it was; null if it is newer, or if the files do not have it.</param>
    /// <param name="last">Its last change.</param>
    /// <param name="hidden">Why the caller may not see its difference; null if it may.</param>
    /// <exception cref="ApiException">The caller has not seen what the write would undo.</exception>
    public bool Add(DataTree tree, string path, EarlierZnode? then, long last, string? hidden)
    {
        var node = tree.Find(Encoding.UTF8.GetBytes(path));
        var now = node == 0 ? default : tree.StatOf(node);
        var kind = ZnodeCopy.KindOf(then?.Owner ?? 0, tree.OwnerTypes);
        var copy = then is null ? null : CopyOf(path, then, kind);
        var live = node == 0 ? null : ZnodeReader.Compare(tree, node, then?.Data);
        var pair = new ZnodePair(path, copy, live) { IsAncestor = path.Length < asked.Path.Length };

        // The plan neither writes nor names an ephemeral znode, so the caller need not have seen it.
        if (now.EphemeralOwner != 0 || (kind is null && node == 0))
            return _pairs.TryAdd(path, pair);
        if (hidden is not null)
            throw ApiException.NoAuth(
                $"{path}: {hidden} Nothing was restored. Use quoll restore with the server's files or a backup.");
        if (then is null && (!asked.Deletes || node == 0))
            return false;
        if (asked.IsUndelete && node == 0 && last > asked.Until)
        {
            throw ApiException.Changed(
                $"Nothing was restored: {path} was deleted after the restore plan was shown. "
                + "Start again to see the new plan.");
        }

        // An undelete overwrites nothing, so changes to existing znodes are no conflict.
        if (!asked.IsUndelete && (last > asked.Until || now.Mzxid > asked.Until))
            throw ApiException.Changed($"{path} has changed since the difference was shown. Nothing was restored.");
        return _pairs.TryAdd(path, pair);
    }

    private static ZnodeCopy CopyOf(string path, EarlierZnode then, CreateOptions? kind) =>
        new(path, then.IsDataNull ? null : then.Data, AclEntry.FromRows(then.Acl ?? []))
        {
            Kind = kind ?? default,
            IsEphemeral = kind is null,
            IsLockPath = Protocol.SignedPath.Matches(then.Stat, then.Data?.Length ?? 0),
            Counter = then.Counter,
        };
}

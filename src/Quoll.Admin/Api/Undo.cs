using System.Text;
using Quoll.Admin.Http;
using Quoll.Client;
using Quoll.Core.Tree;
using Quoll.Tools.Subtrees;

namespace Quoll.Admin.Api;

/// <summary>A request to bring back the znodes below a path as they were before a change.</summary>
/// <param name="Path">The path.</param>
/// <param name="Since">The zxid of that change.</param>
/// <param name="Until">The last zxid of the difference that the caller has seen.</param>
/// <param name="Alone">Only the znode at the path, and none below it.</param>
/// <param name="Deletes">Delete the znodes that are newer.</param>
internal sealed record UndoRequest(string Path, long Since, long Until, bool Alone, bool Deletes);

/// <summary>The writes for such a request. Ephemeral znodes belong to sessions, and stay as they are.</summary>
internal sealed class Undo(UndoRequest asked)
{
    private readonly List<ZnodeCopy> _missing = [];
    private readonly List<(ZnodeCopy Then, int Version, bool HasOtherAcl)> _changed = [];
    private readonly Dictionary<string, (int Version, int Children)> _newer = [];

    /// <summary>The number of znodes that were written.</summary>
    public int Count { get; private set; }

    /// <summary>Adds a znode that has changed; false if it needs no write.</summary>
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
        if (now.EphemeralOwner != 0 || ZnodeCopy.KindOf(then?.Owner ?? 0, tree.OwnerTypes) is not { } kind)
            return false;
        if (hidden is not null)
            throw ApiException.NoAuth($"{path}: {hidden} Nothing was restored. On the server's machine, quoll restore can do it.");
        if (then is null && (!asked.Deletes || node == 0))
            return false;
        if (last > asked.Until || now.Mzxid > asked.Until)
            throw ApiException.Changed($"{path} has changed since the difference was shown. Nothing was restored.");
        if (then is null)
            return _newer.TryAdd(path, (now.Version, now.NumChildren));
        var copy = new ZnodeCopy(path, then.IsDataNull ? null : then.Data, EntriesOf(then.Acl!)) { Kind = kind };
        var hasOtherAcl = node != 0 && !copy.Acl.SequenceEqual(EntriesOf(tree.Acls[tree[node].Acl].Entries));
        if (node == 0)
            _missing.Add(copy);
        else if (hasOtherAcl || !tree.DataOf(node).SequenceEqual(then.Data))
            _changed.Add((copy, now.Version, hasOtherAcl));
        return true;
    }

    public async Task WriteAsync(SubtreeWriter writer)
    {
        foreach (var znode in _missing.OrderBy(znode => znode.Path, ZnodeCopy.WalkOrder))
            await writer.CreateAsync(znode);
        foreach (var (then, version, hasOtherAcl) in _changed)
        {
            await writer.SetAsync(then.Path, then.Data ?? [], version);
            if (hasOtherAcl)
                writer.SetAcl(then.Path, then.Acl);
        }

        Count = _missing.Count + _changed.Count;

        // The children first. A znode keeps those that are ephemeral, and then stays.
        foreach (var path in _newer.Keys.OrderDescending(ZnodeCopy.WalkOrder).ToList().Where(path => _newer[path].Children == 0))
        {
            await writer.DeleteAsync(path, _newer[path].Version);
            Count++;
            if (path[..path.LastIndexOf('/')] is var parent && _newer.TryGetValue(parent, out var above))
                _newer[parent] = above with { Children = above.Children - 1 };
        }
    }

    private static List<AclEntry> EntriesOf(AclRow[] rows) =>
        [.. rows.Select(row => new AclEntry(row.Permissions, row.Scheme ?? "", row.Name ?? ""))];
}

using System.Text;
using Quoll.Admin.Http;
using Quoll.Admin.Shapes;
using Quoll.Client;
using Quoll.Core;
using Quoll.Core.Access;
using Quoll.Core.Tree;
using Quoll.Protocol.Records;
using Quoll.Server;
using Quoll.Tools.Subtrees;

namespace Quoll.Admin.Api;

/// <summary>A znode of a subtree, as the server has it.</summary>
internal sealed record FoundZnode(string Path, StatPersisted Stat, bool HasChildren, long? Owner)
{
    /// <summary>Null if the znode has none, or if nobody asked for it.</summary>
    public byte[]? Data { get; init; }

    public IReadOnlyList<AclEntry> Acl { get; init; } = [];

    /// <summary>The mode and the time to live.</summary>
    public CreateOptions Kind { get; init; }
}

/// <summary>Reads a znode and all below it, in slices, so that no client waits.</summary>
internal sealed class SubtreeReader(ZnodeReader znodes)
{
    private const int Slice = 200;
    private const int MaxData = 256 * 1024;

    /// <summary>Refuses the znodes that no server deletes, before a delete removes their children.</summary>
    public static void RefuseSystemZnode(string path)
    {
        if (path is "/zookeeper" or "/zookeeper/quota" or "/zookeeper/config")
            throw ApiException.BadRequest($"{path} is a system znode. To remove a quota, use delquota.");
    }

    /// <summary>Counts what would go with a znode.</summary>
    public async Task<DeletePlanAnswer> PlanAsync(string root, ProvedIdentity[] identities, CancellationToken stop)
    {
        RefuseSystemZnode(root);
        var zxid = await znodes.AskAsync(about => about.LastProcessed);
        var (count, ephemerals, sessions) = (0, 0, new HashSet<long>());
        await foreach (var znode in WalkAsync(root, hasData: false, identities, stop))
        {
            count++;
            if (znode.Owner is not { } owner)
                continue;
            ephemerals++;
            sessions.Add(owner);
        }

        return new DeletePlanAnswer(root, count, ephemerals, sessions.Count, $"0x{zxid.Value:x}");
    }

    /// <summary>The lines of <c>quoll export</c>, without the ephemeral znodes. All rights are checked before the file begins.</summary>
    public async Task<HttpAnswer> ExportAsync(ApiRequest asked)
    {
        var (root, identities) = (asked.Path, asked.Identities);
        await znodes.ReadAsync(root, isWhole: false, identities);
        await WalkAsync(root, hasData: true, identities, asked.Left).CountAsync(asked.Left);
        return HttpAnswer.Download($"{root.Split('/')[^1]}.jsonl", async target =>
        {
            try
            {
                await WriteAsync(root, identities, target, asked.Left);
            }
            catch (ApiException)
            {
                // An ACL has changed meanwhile, or the quorum is lost. Without its last chunk, no caller takes the answer for whole.
                asked.Request.HttpContext.Abort();
            }
        });
    }

    private async Task WriteAsync(string root, ProvedIdentity[] identities, Stream target, CancellationToken stop)
    {
        await using var lines = new StreamWriter(target, leaveOpen: true) { NewLine = "\n" };
        var archive = new ArchiveWriter();
        var lasting = WalkAsync(root, hasData: true, identities, stop).Where(znode => znode.Owner is null)
            .WithoutLockPaths(znode => (znode.Path, Protocol.SignedPath.Matches(znode.Stat, znode.Data?.Length ?? 0)));
        await foreach (var znode in lasting)
        {
            var below = znode.Path == root ? "" : znode.Path[(root == "/" ? 0 : root.Length)..];
            foreach (var piece in archive.PiecesOf(below, znode.Data, znode.Acl, (uint)znode.Stat.Cversion, znode.Kind))
                await lines.WriteAsync(piece.AsMemory(), stop);
            await lines.WriteLineAsync(ReadOnlyMemory<char>.Empty, stop);
        }
    }

    /// <summary>
    /// Parents come before their children, and siblings in the order of their names. The servers' znodes are omitted,
    /// except for the delete of one of them.
    /// </summary>
    /// <remarks>It reads the tree directly: a client would need a session, and so a transaction.</remarks>
    public IAsyncEnumerable<FoundZnode> WalkAsync(
        string root, bool hasData, ProvedIdentity[] identities, CancellationToken stop)
    {
        var omitsSystem = hasData || !ZnodeCopy.IsOfServer(root);
        return NameWalk.RunAsync(ReadAsync(null), znode => znode.HasChildren ? ReadAsync(znode.Path) : null);

        async IAsyncEnumerable<FoundZnode> ReadAsync(string? parent)
        {
            using var memory = znodes.Reserve();
            var all = parent is null ? [root] : await ChildrenAsync(parent, identities, memory);
            var wanted = all.Where(path => path == root || !(omitsSystem && ZnodeCopy.IsOfServer(path)));
            foreach (var paths in wanted.Chunk(Slice).Select(chunk => new Queue<string>(chunk)))
            {
                while (paths.Count > 0)
                {
                    stop.ThrowIfCancellationRequested();
                    foreach (var znode in await znodes.AskAsync(about => ReadSlice(about, paths, hasData, identities)))
                        yield return znode;
                }
            }
        }
    }

    private async Task<IEnumerable<string>> ChildrenAsync(
        string parent, ProvedIdentity[] identities, MemoryReservation memory)
    {
        try
        {
            var names = await znodes.NamesAsync(parent, identities, memory);
            return names.Select(name => $"{parent.TrimEnd('/')}/{name}");
        }
        catch (ApiException e) when (e.Code == "no-node")
        {
            return [];   // it was deleted since it was read
        }
    }

    private static List<FoundZnode> ReadSlice(
        Introspection about, Queue<string> paths, bool hasData, ProvedIdentity[] identities)
    {
        var (slice, bytes) = (new List<FoundZnode>(), 0);
        for (var count = 0; count < Slice && bytes < MaxData && paths.TryDequeue(out var path); count++)
        {
            // A znode may be gone since its parent was read.
            if (Read(about, path, hasData, identities) is not { } found)
                continue;
            slice.Add(found);
            bytes += found.Data?.Length ?? 0;
        }

        return slice;
    }

    private static FoundZnode? Read(Introspection about, string path, bool hasData, ProvedIdentity[] identities)
    {
        var tree = about.Tree;
        var node = tree.Find(Encoding.UTF8.GetBytes(path));
        if (node == 0)
            return null;
        var stat = tree.PersistedStatOf(node);
        var isOwned = tree.OwnerTypes.KindOf(stat.EphemeralOwner) == OwnerKind.Session;
        var found = new FoundZnode(path, stat, tree.ChildCountOf(node) > 0, isOwned ? stat.EphemeralOwner : null);
        if (!hasData)
            return found;
        if (!about.MayUse(node, Protocol.Permissions.Read, identities))
            throw ApiException.NoAuth($"You do not have permission to read {path}.");
        var acl = tree.Acls[tree[node].Acl].Entries;
        if (!about.MayUse(node, Protocol.Permissions.Admin, identities))
            acl = AccessControl.Redact(acl);
        return found with
        {
            Data = tree[node].DataLength < 0 ? null : Protocol.LargeArray.Copy(tree.DataOf(node)),
            Acl = [.. acl.Select(entry => new AclEntry(entry.Permissions, entry.Scheme ?? "", entry.Name ?? ""))],
            Kind = ZnodeCopy.KindOf(stat.EphemeralOwner, tree.OwnerTypes) ?? default,
        };
    }
}

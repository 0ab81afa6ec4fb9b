using System.Runtime.CompilerServices;
using System.Text;
using Quoll.Admin.Http;
using Quoll.Admin.Shapes;
using Quoll.Client;
using Quoll.Core;
using Quoll.Core.Access;
using Quoll.Core.Tree;
using Quoll.Protocol.Records;
using Quoll.Tools.Subtrees;

namespace Quoll.Admin.Api;

/// <summary>A znode of a subtree, as the server has it.</summary>
internal sealed record FoundZnode(string Path, StatPersisted Stat, bool HasChildren, long? Owner)
{
    /// <summary>Null if the znode has none, or if nobody asked for it.</summary>
    public byte[]? Data { get; init; }

    public IReadOnlyList<AclEntry> Acl { get; init; } = [];
}

/// <summary>Reads a znode and all below it, in slices, so that no client waits.</summary>
internal sealed class SubtreeReader(ZnodeReader znodes)
{
    private const int Slice = 200;
    private const int MaxData = 256 * 1024;

    /// <summary>Counts what would go with a znode.</summary>
    public async Task<DeletePlanAnswer> PlanAsync(string root, ProvedIdentity[] identities, CancellationToken stop)
    {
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
        await foreach (var znode in WalkAsync(root, hasData: true, identities, stop))
        {
            var below = znode.Path == root ? "" : znode.Path[(root == "/" ? 0 : root.Length)..];
            if (znode.Owner is not null)
                continue;
            var line = archive.LineOf(below, znode.Data, znode.Acl, (uint)znode.Stat.Cversion);
            await lines.WriteLineAsync(line.AsMemory(), stop);
        }
    }

    /// <summary>Parents come before their children, and siblings in the order of their names. The servers' znodes are omitted.</summary>
    public async IAsyncEnumerable<FoundZnode> WalkAsync(
        string root, bool hasData, ProvedIdentity[] identities, [EnumeratorCancellation] CancellationToken stop)
    {
        var open = new Stack<Siblings>();
        open.Push(new Siblings([root]));
        while (open.TryPeek(out var siblings))
        {
            stop.ThrowIfCancellationRequested();
            if (siblings.Ready.Count == 0 && !await ReadOnAsync(siblings, hasData, identities))
            {
                open.Pop();
                continue;
            }

            var znode = siblings.Ready.Dequeue();
            yield return znode;
            if (znode.HasChildren)
            {
                var parent = znode.Path == "/" ? "" : znode.Path;
                var names = await NamesAsync(znode.Path, identities);
                open.Push(new Siblings([.. names.Select(name => $"{parent}/{name}").Where(path => !ZnodeCopy.IsOfServer(path))]));
            }
        }
    }

    private async Task<string[]> NamesAsync(string path, ProvedIdentity[] identities)
    {
        try
        {
            return await znodes.NamesAsync(path, identities);
        }
        catch (ApiException e) when (e.Code == "no-node")
        {
            return [];   // it was deleted since it was read
        }
    }

    // False if there are no more.
    private async Task<bool> ReadOnAsync(Siblings siblings, bool hasData, ProvedIdentity[] identities)
    {
        while (siblings.Ready.Count == 0 && siblings.Next < siblings.Paths.Length)
        {
            await znodes.AskAsync(about =>
            {
                var bytes = 0;
                for (var count = 0; count < Slice && bytes < MaxData && siblings.Next < siblings.Paths.Length; count++)
                {
                    // A znode may be gone since its parent was read.
                    if (Read(about, siblings.Paths[siblings.Next++], hasData, identities) is not { } found)
                        continue;
                    siblings.Ready.Enqueue(found);
                    bytes += found.Data?.Length ?? 0;
                }

                return true;
            });
        }

        return siblings.Ready.Count > 0;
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
            throw ApiException.NoAuth($"You may not read {path}.");
        var acl = tree.Acls[tree[node].Acl].Entries;
        if (!about.MayUse(node, Protocol.Permissions.Admin, identities))
            acl = AccessControl.Redact(acl);
        return found with
        {
            Data = tree[node].DataLength < 0 ? null : tree.DataOf(node).ToArray(),
            Acl = [.. acl.Select(entry => new AclEntry(entry.Permissions, entry.Scheme ?? "", entry.Name ?? ""))],
        };
    }

    private sealed class Siblings(string[] paths)
    {
        public string[] Paths => paths;

        public int Next { get; set; }

        public Queue<FoundZnode> Ready { get; } = new();
    }
}

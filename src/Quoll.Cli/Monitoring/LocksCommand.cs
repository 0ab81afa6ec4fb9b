using System.CommandLine;
using Quoll.Client;
using Quoll.Client.Requests;
using Quoll.Protocol;
using Quoll.Tools.Locks;

namespace Quoll.Cli;

/// <summary><c>locks</c>: reads the locks of a subtree as an ordinary client, so it works with every server.</summary>
internal static class LocksCommand
{
    /// <summary>So many parents are read at once.</summary>
    private const int AtOnce = 256;

    public static Command Create(ShellContext shell)
    {
        var path = ShellCommands.PathOrRoot(shell);
        var all =
            new Option<bool>("--all") { Description = $"List whole queues, not only the first {LockText.Shown}." };
        var help = "Show lock holders, election leaders, and waiting clients.\nquoll locks /app";
        return shell.Define("locks", help, async invocation =>
        {
            var (client, root) = (await invocation.ConnectAsync(), invocation.Get(path));
            await client.SyncAsync(root, invocation.Stop);
            var parents = await ReadQueuesAsync(client, await FindQueuesAsync(invocation, root), invocation.Stop);
            var found = RecipeRules.Find(parents).FindAll(recipe => recipe.Kind.HasHolders && Touches(recipe, root));
            foreach (var recipe in found.OrderBy(recipe => recipe.Blocker is null))
            {
                invocation.Show(
                    () => LockText.Write(recipe, DateTimeOffset.UtcNow, invocation.Get(all)),
                    () => LockText.ToJson(recipe));
            }

            if (found.Count == 0 && invocation.ExitCode == ExitCode.Clean)
                invocation.Console.Note($"Found no lock, election or semaphore in use in {root}.");
        }, path, all);
    }

    private static bool Touches(FoundRecipe recipe, string root) =>
        ZnodePath.IsWithin(recipe.Path, root) || recipe.Places.Any(place => ZnodePath.IsWithin(place.Znode.Path, root));

    private static async Task<HashSet<string>> FindQueuesAsync(Invocation invocation, string root)
    {
        var queues = new HashSet<string>();
        await foreach (var visited in ReadableWalk.OfAsync(invocation, root))
        {
            if (visited.Children.Any(name => ContenderName.Parse(name) is not null))
                queues.Add(visited.Path);
            if (visited.Path.EndsWith(RecipeRules.KazooInner, StringComparison.Ordinal))
                queues.Add(visited.Path);

            // Only the siblings or the neighbours show what these ephemerals are.
            if (visited.IsEphemeral && (visited.Depth <= 1 || visited.Name == RecipeZnode.ControllerName))
                queues.Add(ZnodePath.ParentOf(visited.Path));
        }

        return queues;
    }

    private static async Task<Dictionary<string, RecipeParent>> ReadQueuesAsync(
        ZooKeeperClient client, HashSet<string> queues, CancellationToken stop)
    {
        var (parents, requester) = (new Dictionary<string, RecipeParent>(), new NoRetry(client, stop));
        foreach (var some in queues.SelectMany(RecipeRules.PartsOf).Distinct().Chunk(AtOnce))
        {
            var paths = (await Task.WhenAll(some.Select(UnlessOfWorkersAsync))).OfType<string>();
            var reads = await requester.ReadZnodesAsync(paths, path => path, ReadOwnAsync).ToListAsync(stop);
            var found = await Task.WhenAll(reads.Select(own => ReadParentAsync(requester, own.Item, own.Read)));
            foreach (var parent in found.OfType<RecipeParent>())
                parents[parent.Path] = parent;
        }

        return parents;

        async Task<string?> UnlessOfWorkersAsync(string path)
        {
            var signs = RecipeRules.SignsOfWorkers(path);
            var isOfWorkers = signs.Length > 0 && (await Task.WhenAll(signs.Select(ExistsAsync))).All(exists => exists);
            return isOfWorkers ? null : path;
        }

        // Returns the read when it has ended, because a refusal concerns only this parent.
        Task<Task<Znode?>> ReadOwnAsync(string path) => Task.WhenAny([client.TryGetAsync(path, stop).AsTask()]);

        async Task<bool> ExistsAsync(string path)
        {
            try
            {
                return await client.ExistsAsync(path, stop) is not null;
            }
            catch (NoAuthException)
            {
                return true;
            }
        }
    }

    private static async Task<RecipeParent?> ReadParentAsync(NoRetry requester, string path, Task<Znode?> ownRead)
    {
        var (client, stop) = requester;
        try
        {
            if (await ownRead is not { } own)
                return null;
            var names = (await client.TryGetChildrenAsync(path, stop))?.Names ?? [];

            // In this order, the first znode that still exists had none ahead of it when it was read.
            var children = await requester
                .ReadZnodesAsync(ContenderName.InQueueOrder(names), name => Subtree.Join(path, name), ReadChildAsync)
                .Select(child => child.Read).ToListAsync(stop);
            return new RecipeParent(path, [.. children.OfType<RecipeZnode>()]) { Says = RecipeZnode.TextIn(own.Data) };
        }
        catch (NoAuthException)
        {
            return RecipeParent.Refused(path);
        }

        async Task<RecipeZnode?> ReadChildAsync(string name)
        {
            try
            {
                var read = await client.TryGetAsync(Subtree.Join(path, name), stop);
                return read is { } znode ? RecipeZnode.Of(path, name, znode.Stat, znode.Data) : null;
            }
            catch (NoAuthException)
            {
                return new RecipeZnode(path, name);
            }
        }
    }
}

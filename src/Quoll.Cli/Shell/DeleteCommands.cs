using System.CommandLine;
using Quoll.Client;
using Quoll.Client.Requests;

namespace Quoll.Cli.Shell;

/// <summary>Commands that remove znodes.</summary>
internal static class DeleteCommands
{
    public static IEnumerable<Command> All(ShellContext shell) => [Delete(shell), DeleteAll(shell)];

    private static Command Delete(ShellContext shell)
    {
        var (path, version) = (ShellCommands.Path(shell), ShellCommands.Version());
        return shell.Define("delete", "Delete a znode that has no children.\nquoll delete -v 3 /app/old", async invocation =>
        {
            await (await invocation.ConnectAsync()).DeleteAsync(invocation.Get(path), invocation.Get(version), invocation.Stop);
        }, path, version);
    }

    private static Command DeleteAll(ShellContext shell)
    {
        var path = ShellCommands.Path(shell);
        var batch = ShellCommands.Number("-b", "Number of znodes to delete in one transaction.", 1000, "count");
        return shell.Define("deleteall", "Delete a znode and all below it.\nquoll deleteall --yes /old", async invocation =>
        {
            var (client, at) = (await invocation.ConnectAsync(), invocation.Get(path));
            if (RecursiveDelete.HoldsQuotas(client, at))
                throw new ShellException($"{at} belongs to the server, and stays. delquota removes a quota.");
            var below = await CountAsync(client, at, invocation.Stop);

            // Apache's shell does not ask. It fails for the root, which a script names if a variable is empty.
            if (below > 0 && (!shell.IsZkCli || at == "/"))
                invocation.Confirm($"Delete {at} and the {below} znodes below it?");
            var size = Math.Max(1, invocation.Get(batch));
            var fits = below < size || invocation.Parsed.GetResult(batch) is not { Implicit: false };

            // The root stays, also the client's own.
            var triesAtOnce = fits && below > 0 && at != "/";
            if (!triesAtOnce || !await KeeperRequests.TryRemoveAsync(client, at, invocation.Stop))
                await DeleteAsync(client, at, size, invocation);
        }, path, batch);
    }

    /// <summary>
    /// Deletes a subtree, beginning with the leaves. If another client creates a znode meanwhile, it remains, with its parents.
    /// </summary>
    public static async Task DeleteAsync(ZooKeeperClient client, string root, int batch, Invocation invocation)
    {
        var found = new List<string>();
        await foreach (var visited in Subtree.WalkAsync(client, root, SubtreeParts.None, invocation.Stop))
            found.Add(visited.Path);
        if (root == "/")
            found.RemoveAll(path => path == "/" || Subtree.IsOfServer(path));

        // The list has parents before their children.
        found.Reverse();
        for (var done = 0; done < found.Count; done += batch)
        {
            invocation.Console.Progress($"{done} of {found.Count} deleted");
            await DeleteBatchAsync(client, found.GetRange(done, Math.Min(batch, found.Count - done)), invocation.Stop);
        }
    }

    private static async Task DeleteBatchAsync(ZooKeeperClient client, List<string> paths, CancellationToken stop)
    {
        try
        {
            await client.CommitAsync(paths.Aggregate(new Transaction(), (all, path) => all.Delete(path)), stop);
        }
        catch (TransactionFailedException)
        {
            // A znode was deleted meanwhile, or has new children. Delete the others one by one.
            foreach (var path in paths)
                await client.TryDeleteAsync(path, cancellationToken: stop);
        }
    }

    // Servers before 3.6 do not support the count, so do not request it for a znode without children.
    private static async ValueTask<int> CountAsync(ZooKeeperClient client, string path, CancellationToken stop) =>
        await client.ExistsAsync(path, stop) is { } stat
            ? stat.NumChildren == 0 ? 0 : await client.CountDescendantsAsync(path, stop)
            : throw new NoNodeException(path, $"There is no {path}.");
}

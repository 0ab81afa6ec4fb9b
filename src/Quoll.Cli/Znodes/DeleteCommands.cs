using System.CommandLine;
using Quoll.Client;
using Quoll.Client.Requests;
using Quoll.Protocol;
using Quoll.Tools.Subtrees;

namespace Quoll.Cli;

/// <summary>Commands that remove znodes.</summary>
internal static class DeleteCommands
{
    public static IEnumerable<Command> All(ShellContext shell) => [Delete(shell), DeleteAll(shell)];

    private static Command Delete(ShellContext shell)
    {
        var (path, version) = (ShellCommands.Path(shell), ShellCommands.Version());
        return shell.Define("delete", "Delete a znode that has no children.\nquoll delete -v 3 /app/old", async invocation =>
        {
            var client = await invocation.ConnectAsync();
            try
            {
                await client.DeleteAsync(invocation.Get(path), invocation.Get(version), invocation.Stop);
            }
            catch (BadVersionException e) when (!shell.IsZkCli)
            {
                var remedy = "The znode has a different version: read it again before you delete it.";
                throw new ShellException(Errors.Explain(e, client, remedy));
            }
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
            {
                throw new ShellException(
                    $"{at} is reserved for the server, and cannot be deleted. delquota removes a quota.");
            }

            var below = await CountAsync(client, at, invocation.Stop);

            // Apache's shell does not ask. It fails for the root, which a script names if a variable is empty.
            if (below > 0 && (!shell.IsZkCli || at == "/"))
                invocation.Confirm($"Delete {at} and the {Plural.Of(below, "znode")} below it?");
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
    private static async Task DeleteAsync(ZooKeeperClient client, string root, int batch, Invocation invocation)
    {
        var found = await Subtree.WalkAsync(client, root, SubtreeParts.None, invocation.Stop)
            .Select(visited => (visited.Path, Version: -1)).ToListAsync();
        if (root == "/")
            found.RemoveAll(znode => znode.Path == "/" || Subtree.IsOfServer(znode.Path));
        var batches = new WriteBatches(client, invocation.Stop)
        {
            MaxWrites = batch,
            MaxBytes = WriteBatches.MaxAtomicBytes,

            // A znode was deleted meanwhile, or has new children. Delete the others one by one.
            Repeat = path => client.TryDeleteAsync(path, cancellationToken: invocation.Stop).AsTask(),
        };
        try
        {
            await batches.DeleteAsync(
                found, () => invocation.Console.Progress($"{batches.Done} of {found.Count} deleted"));
        }
        catch (NotEmptyException e) when (!invocation.Shell.IsZkCli)
        {
            throw new ShellException(Errors.Explain(
                e, client, "Another client has created a znode there meanwhile, so the subtree is still in use. "
                + "The command has stopped, and may have deleted a part of it. ls -R lists what remains."));
        }
    }

    // Servers before 3.6 do not support the count, so do not request it for a znode without children.
    private static async ValueTask<int> CountAsync(ZooKeeperClient client, string path, CancellationToken stop) =>
        await client.ExistsAsync(path, stop) is { } stat
            ? stat.NumChildren == 0 ? 0 : await client.CountDescendantsAsync(path, stop)
            : throw new NoNodeException(path, $"There is no {path}.");
}

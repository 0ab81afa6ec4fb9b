using System.CommandLine;
using Quoll.Tools.Subtrees;

namespace Quoll.Cli.Shell;

/// <summary>Commands that copy and move znodes.</summary>
internal static class CopyCommands
{
    private const int MaxAtOnce = 1000;

    public static IEnumerable<Command> All(ShellContext shell) => [Copy(shell), Move(shell)];

    private static Command Copy(ShellContext shell)
    {
        var (from, to) = (ShellCommands.Path(shell, "from"), ShellCommands.Path(shell, "to"));
        var recursive = new Option<bool>("-r", "-R") { Description = "Recursive: with all znodes below." };
        return shell.Define("cp", "Copy a znode to a new path.\nquoll cp -r /app /backup/app", async invocation =>
        {
            var (client, source, target) = (await invocation.ConnectAsync(), invocation.Get(from), invocation.Get(to));
            RefuseInside(source, target);
            var writer = await Copying.RunAsync(invocation, root: null, async writer =>
            {
                var count = 0;
                await foreach (var visited in Subtree.WalkAsync(client, source, SubtreeParts.Data | SubtreeParts.Acl, invocation.Stop))
                {
                    if (visited.Depth > 0 && !invocation.Get(recursive))
                        break;
                    if (!IsEphemeral(visited, invocation))
                        await writer.CreateAsync(visited.CopyAt(Moved(visited.Path, source, target)));
                    invocation.Console.Progress(++count, "znodes copied");
                }
            });
            invocation.Show(() => $"{writer.Done} znodes were copied", () => writer.Done);
        }, from, to, recursive);
    }

    private static Command Move(ShellContext shell)
    {
        var (from, to) = (ShellCommands.Path(shell, "from"), ShellCommands.Path(shell, "to"));
        return shell.Define("mv", "Move a znode and all below it, in one transaction.\nquoll mv /app /old/app", async invocation =>
        {
            var (client, source, target) = (await invocation.ConnectAsync(), invocation.Get(from), invocation.Get(to));
            RefuseInside(source, target);
            var found = new List<Visited>();
            await foreach (var visited in Subtree.WalkAsync(client, source, SubtreeParts.Data | SubtreeParts.Acl, invocation.Stop))
            {
                if (visited.IsEphemeral)
                    throw new ShellException($"{visited.Path} is ephemeral: it belongs to a session, and cannot be moved.");
                found.Add(visited);
                if (found.Count > MaxAtOnce)
                    throw new ShellException($"{source} is too large to move at once: use cp -r, check the copy, and use deleteall.");
            }

            await Copying.RunAsync(invocation, root: null, async writer =>
            {
                foreach (var visited in found)
                    await writer.CreateAsync(visited.CopyAt(Moved(visited.Path, source, target)));
                foreach (var visited in Enumerable.Reverse(found))
                    await writer.DeleteAsync(visited.Path, visited.Stat.Version);
            }, isAtomic: true);
            invocation.Show(() => $"{found.Count} znodes were moved", () => found.Count);
        }, from, to);
    }

    private static bool IsEphemeral(Visited visited, Invocation invocation)
    {
        if (!visited.IsEphemeral)
            return false;
        invocation.Console.Error($"{visited.Path} was not copied: it is ephemeral, and belongs to a session.");
        return true;
    }

    private static void RefuseInside(string source, string target)
    {
        if (ZnodeCopy.IsWithin(target, source))
            throw new UsageException($"{target} is inside {source}.");
    }

    private static string Moved(string path, string source, string target) => ZnodeCopy.PathIn(target, Subtree.Below(source, path));
}

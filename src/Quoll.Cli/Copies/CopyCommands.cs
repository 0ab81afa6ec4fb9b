using System.CommandLine;
using Quoll.Protocol;
using Quoll.Server.Config;
using Quoll.Tools.Subtrees;

namespace Quoll.Cli;

/// <summary>Commands that copy and move znodes.</summary>
internal static class CopyCommands
{
    private const int MaxAtOnce = 1000;

    public static IEnumerable<Command> All(ShellContext shell) => [Copy(shell), Move(shell)];

    private static Command Copy(ShellContext shell)
    {
        var (from, to) = (ShellCommands.Path(shell, "from"), ShellCommands.Path(shell, "to"));
        var recursive = new Option<bool>("-r", "-R") { Description = "Recursive: with all znodes below." };
        var counters = Copying.CountersOption();
        return shell.Define("cp", "Copy a znode to a new path.\nquoll cp -r /app /backup/app", async invocation =>
        {
            var (client, source, target) = (await invocation.ConnectAsync(), invocation.Get(from), invocation.Get(to));
            RefuseInside(source, target);
            var reported = new HashSet<string>();
            Func<Visited, string[]>? below = invocation.Get(recursive) ? null : _ => [];
            var pairs = Subtree.WalkAsync(client, source, SubtreeParts.Data | SubtreeParts.Acl, below, invocation.Stop)
                .Where(visited => !IsEphemeral(visited, reported, invocation))
                .Select(visited => PairOf(visited, source, target));
            var ignores = invocation.Get(counters) == Copying.Children;
            var count = await Copying.RunAsync(invocation, pairs, new RestoreRules(RestoreKind.Copy)
            {
                IgnoresSourceCounters = ignores,
                Remedy = Copying.CompleteWith(
                    $"(set -o pipefail; quoll export {ShellQuote.Quote(source)} | "
                    + (invocation.Get(recursive) ? "" : "sed -n 1p | ")
                    + $"quoll import {ShellQuote.Quote(target)} --skip{(ignores ? " --counters children" : "")})"),
            });
            invocation.Show(() => $"{Plural.Of(count, "znode was", "znodes were")} copied", () => count);
        }, from, to, recursive, counters);
    }

    private static Command Move(ShellContext shell)
    {
        var (from, to) = (ShellCommands.Path(shell, "from"), ShellCommands.Path(shell, "to"));
        var counters = Copying.CountersOption();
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
                    throw new ShellException($"{source} is too large to move at once: {WriteBatches.MoveByCopy}");
            }

            var pairs = found.Select(visited => PairOf(visited, source, target)).ToAsyncEnumerable();
            var originals = found.ConvertAll(visited => (visited.Path, visited.Stat.Version));
            var count = await Copying.RunAsync(invocation, pairs, new RestoreRules(RestoreKind.Move)
            {
                Originals = originals,
                IgnoresSourceCounters = invocation.Get(counters) == Copying.Children,
                Remedy = $"Check whether {source} still exists. If it does, run the same command again. "
                    + "If it is gone, all znodes were moved, but new sequential znodes may reuse old numbers.",
            });
            invocation.Show(() => $"{count} znodes were moved", () => count);
        }, from, to, counters);
    }

    private static bool IsEphemeral(Visited visited, HashSet<string> reported, Invocation invocation)
    {
        if (visited.IsEphemeral && reported.Add(visited.Path))
            invocation.Console.Error($"{visited.Path} was not copied: it is ephemeral, and belongs to a session.");
        return visited.IsEphemeral;
    }

    private static void RefuseInside(string source, string target)
    {
        if (ZnodePath.IsWithin(target, source))
            throw new UsageException($"The destination {target} must be outside the source subtree {source}.");
    }

    // The target must not exist, which the server checks with the first create.
    private static ZnodePair PairOf(Visited visited, string source, string target)
    {
        var path = ZnodeCopy.PathIn(target, Subtree.Below(source, visited.Path));
        var copy = visited.CopyAt(path);

        // The znode that the user has named is always written.
        return new ZnodePair(path, copy with { IsLockPath = copy.IsLockPath && visited.Path != source }, null);
    }
}

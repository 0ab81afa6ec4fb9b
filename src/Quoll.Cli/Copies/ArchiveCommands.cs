using System.CommandLine;
using System.Text.Json.Nodes;
using Quoll.Client;
using Quoll.Protocol;
using Quoll.Protocol.Platform;
using Quoll.Tools.Subtrees;

namespace Quoll.Cli;

/// <summary>Commands that export and compare subtrees.</summary>
internal static class ArchiveCommands
{
    public static IEnumerable<Command> All(ShellContext shell) => [Export(shell), ImportCommand.Create(shell), Diff(shell)];

    private static Command Export(ShellContext shell)
    {
        var path = ShellCommands.Path(shell);
        var file = new Option<FileInfo?>("--file", "-f") { Description = "Output file; by default standard output." };
        var ephemerals = new Option<bool>("--ephemerals")
        {
            Description = "Include ephemeral znodes; import makes them persistent.",
        };
        var past = new PastCommands();
        var moment = MomentText.Option("Export the state at this time or zxid, from a server's files or from backups.");
        var help = "Export a znode and all below it as lines of JSON.\nquoll export /app -f app.jsonl";
        return shell.Define("export", help, StreamedOutput.Of(async invocation =>
        {
            var (root, point) = (invocation.Get(path), invocation.Get(moment));
            var (count, left) = invocation.Get(file) is { } target
                ? await WriteFileAsync(target, ExportAsync)
                : await ExportAsync(null);
            if (left > 0)
            {
                invocation.Console.Error($"{Plural.Of(left, "ephemeral znode was", "ephemeral znodes were")} not "
                    + "exported; --ephemerals includes them.");
            }

            if (invocation.Get(file) is { } written)
                invocation.Show(
                    () => $"{Plural.Of(count, "znode was", "znodes were")} written to {written}", () => count);

            Task<(int, int)> ExportAsync(TextWriter? lines) => MarkFailureAsync(lines, invocation, async () =>
            {
                var znodes = point != default || invocation.Get(past.Data) is not null
                    ? (await past.WalkAsync(invocation, root, point)).ToAsyncEnumerable()
                    : Subtree.WalkAsync(
                        await invocation.ConnectAsync(), root, SubtreeParts.Data | SubtreeParts.Acl, invocation.Stop);
                return await WriteAsync(znodes, root, lines, invocation.Get(ephemerals), invocation);
            });
        }, invocation => invocation.Get(file) is null && invocation.Console.HasResult),
        path, file, ephemerals, moment, past.Data, past.Logs);
    }

    // Also before the first record: import would take the empty input for an export without znodes.
    private static async Task<T> MarkFailureAsync<T>(TextWriter? lines, Invocation invocation, Func<Task<T>> write)
    {
        try
        {
            return await write();
        }
        catch when (lines is not null || !invocation.Console.IsTerminal)
        {
            if (lines is null)
                invocation.Console.Line(ArchiveLine.Failure);
            else
                await lines.WriteLineAsync(ArchiveLine.Failure);
            throw;
        }
    }

    // Replace an existing file only when the export is complete.
    private static async Task<T> WriteFileAsync<T>(FileInfo file, Func<TextWriter, Task<T>> write)
    {
        // A device or a pipe must stay what it is. A pipe has no length, and can't seek.
        var isDevice = file.DirectoryName is "/dev" or "/dev/fd";
        if (isDevice || file is { Exists: true, Length: 0 })
        {
            await using var direct = new StreamWriter(file.Open(FileMode.Open, FileAccess.Write, FileShare.ReadWrite));
            if (isDevice || !direct.BaseStream.CanSeek)
                return await write(direct);
        }

        var part = $"{file.FullName}.part";
        try
        {
            T result;
            await using (var lines = new StreamWriter(PrivateFiles.Create(part)))
                result = await write(lines);
            SharedFiles.Replace(part, file.FullName);
            return result;
        }
        catch
        {
            File.Delete(part);
            throw;
        }
    }

    private static async Task<(int Count, int Left)> WriteAsync(
        IAsyncEnumerable<Visited> znodes, string root, TextWriter? lines, bool withEphemerals, Invocation invocation)
    {
        var (count, left, hidden) = (0, 0, 0);
        var archive = new ArchiveWriter();
        var lockPaths = 0;
        var lasting = znodes.Where(IsWanted)
            .WithoutLockPaths(visited => (visited.Path, SignedPath.Matches(visited.Stat)), () => lockPaths++);
        await foreach (var visited in lasting)
        {
            hidden += visited.Acl.Any(entry => entry.IsMasked) ? 1 : 0;
            var line = string.Concat(archive.PiecesOf(
                Subtree.Below(root, visited.Path), visited.IsDataNull ? null : visited.Data, visited.Acl,
                ZnodeCopy.CounterOf(visited.Stat), visited.Kind));
            if (lines is null)
                invocation.Console.Line(line);
            else
                await lines.WriteLineAsync(line.AsMemory(), invocation.Stop);
            invocation.Console.Progress(++count, "znodes written");
        }

        if (hidden > 0)
        {
            invocation.Console.Error(
                $"The server has hidden the password hashes in {Plural.Of(hidden, "ACL")}, so import will refuse this "
                + "export. For a complete export, log in as a user with the admin permission on those znodes.");
        }

        if (lockPaths > 0)
            invocation.Console.Note(LockPaths.Describe(lockPaths));
        return (count, left);

        bool IsWanted(Visited visited)
        {
            invocation.Stop.ThrowIfCancellationRequested();
            if (Subtree.IsOfServer(visited.Path))
                return false;
            var isLeft = visited.IsEphemeral && !withEphemerals;
            left += isLeft ? 1 : 0;
            return !isLeft;
        }
    }

    private static Command Diff(ShellContext shell)
    {
        var (left, right) = (ShellCommands.Path(shell, "left"), ShellCommands.Path(shell, "right"));
        var other = ShellCommands.Value<string?>("--other",
            "Servers of the second subtree, if it is in another ensemble.", "list");
        var help = "Compare two subtrees; the exit code is 1 if they differ.\nquoll diff /app /app --other zk2:2181";

        // The exit code is the answer, so the command needs a first difference before it may end without a reader.
        return shell.Define("diff", help, StreamedOutput.Of(async invocation =>
        {
            var client = await invocation.ConnectAsync();
            await using var second = invocation.Get(other) is { } servers
                ? await ZooKeeperClient.ConnectAsync(client.Options with { ConnectionString = servers }, invocation.Stop)
                : null;
            var count = 0L;
            await foreach (var difference in SubtreeDiff.CompareAsync(Walk(client, left), Walk(second ?? client, right)))
            {
                if (IsIdleLockPath(difference))
                    continue;
                invocation.ExitCode = ExitCode.Refused;
                Show(invocation, difference);
            }

            (IAsyncEnumerable<Visited>, string) Walk(ZooKeeperClient from, Argument<string> root) =>
                (ReadAsync(from, invocation.Get(root)), invocation.Get(root));

            async IAsyncEnumerable<Visited> ReadAsync(ZooKeeperClient from, string root)
            {
                const SubtreeParts Parts = SubtreeParts.Data | SubtreeParts.Acl;
                await foreach (var visited in Subtree.WalkAsync(from, root, Parts, invocation.Stop))
                {
                    yield return visited;
                    invocation.Console.Progress(++count, "znodes read");
                }
            }
        }, invocation => invocation.ExitCode == ExitCode.Refused), left, right, other);
    }

    // A copy leaves such a path out, and the leader will soon delete the original.
    private static bool IsIdleLockPath(Difference difference) => (difference.Left is null || difference.Right is null)
        && (difference.Left ?? difference.Right)!.Stat is { NumChildren: 0 } stat && SignedPath.Matches(stat);

    private static void Show(Invocation invocation, Difference difference)
    {
        var (sign, what, path) = (difference.Sign, difference.What, (difference.Left ?? difference.Right)!.Path);
        invocation.Show(
            () => what.Length > 0 ? $"{sign} {path}: {what}" : $"{sign} {path}",
            () => new JsonObject
            {
                ["path"] = path,
                ["difference"] = sign switch { '-' => "left only", '+' => "right only", _ => what },
            });
    }
}

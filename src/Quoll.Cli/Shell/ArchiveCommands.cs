using System.CommandLine;
using System.Text.Json.Nodes;
using Quoll.Client;
using Quoll.Server.Subtrees;

namespace Quoll.Cli.Shell;

/// <summary>Commands that export, import and compare subtrees.</summary>
internal static class ArchiveCommands
{
    public static IEnumerable<Command> All(ShellContext shell) => [Export(shell), Import(shell), Diff(shell)];

    private static Command Export(ShellContext shell)
    {
        var path = ShellCommands.Path(shell);
        var file = new Option<FileInfo?>("--file", "-f") { Description = "Output file; by default standard output." };
        var ephemerals = new Option<bool>("--ephemerals") { Description = "Also ephemeral znodes; import makes them persistent." };
        var help = "Export a znode and all below it as lines of JSON.\nquoll export /app -f app.jsonl";
        return shell.Define("export", help, async invocation =>
        {
            var (client, root) = (await invocation.ConnectAsync(), invocation.Get(path));
            var (count, left) = invocation.Get(file) is { } target
                ? await WriteFileAsync(target, lines => WriteAsync(client, root, lines, invocation.Get(ephemerals), invocation))
                : await WriteAsync(client, root, null, invocation.Get(ephemerals), invocation);
            if (left > 0)
                invocation.Console.Error($"{left} ephemeral znodes were not exported; --ephemerals includes them.");
            if (invocation.Get(file) is { } written)
                invocation.Show(() => $"{count} znodes were written to {written}", () => count);
        }, path, file, ephemerals);
    }

    // Replace an existing file only when the export is complete.
    private static async Task<T> WriteFileAsync<T>(FileInfo file, Func<TextWriter, Task<T>> write)
    {
        var part = $"{file.FullName}.part";
        try
        {
            T result;
            await using (var lines = new StreamWriter(part))
                result = await write(lines);
            File.Move(part, file.FullName, overwrite: true);
            return result;
        }
        catch
        {
            File.Delete(part);
            throw;
        }
    }

    private static async Task<(int Count, int Left)> WriteAsync(
        ZooKeeperClient client, string root, TextWriter? lines, bool withEphemerals, Invocation invocation)
    {
        var (count, left) = (0, 0);
        await foreach (var visited in Subtree.WalkAsync(client, root, SubtreeParts.Data | SubtreeParts.Acl, invocation.Stop))
        {
            if (Subtree.IsOfServer(visited.Path))
                continue;
            if (visited.IsEphemeral && !withEphemerals)
            {
                left++;
                continue;
            }

            var line = ArchiveLine.Write(
                Subtree.Below(root, visited.Path), visited.IsDataNull ? null : visited.Data, visited.Acl);
            if (lines is null)
                invocation.Console.Line(line);
            else
                await lines.WriteLineAsync(line.AsMemory(), invocation.Stop);
            invocation.Console.Progress(++count, "znodes written");
        }

        return (count, left);
    }

    private static Command Import(ShellContext shell)
    {
        var path = ShellCommands.Path(shell);
        var file = new Option<FileInfo?>("--file", "-f") { Description = "Input file; by default standard input." };
        var overwrite = new Option<bool>("--overwrite") { Description = "Set the data of znodes that exist already." };
        var skip = new Option<bool>("--skip") { Description = "Leave znodes unchanged that exist already." };
        return shell.Define("import", "Create the znodes of an exported file.\nquoll import /copy -f app.jsonl", async invocation =>
        {
            var (client, root) = (await invocation.ConnectAsync(), invocation.Get(path));
            using var source = invocation.Get(file) is { } from ? new StreamReader(from.FullName) : null;
            var (writes, number) = (new OrderedWrites(), 0);
            if (root != "/")
                await WriteCommands.CreateParentsAsync(client, root, invocation.Stop);
            while (await (source ?? invocation.Console.Input).ReadLineAsync(invocation.Stop) is { } line)
            {
                number++;
                if (string.IsNullOrWhiteSpace(line))
                    continue;
                var (below, data, options) = Read(line, number);
                var at = root == "/" && below.Length > 0 ? below : root + below;
                if (at == "/" || Subtree.IsOfServer(at))
                    continue;
                await writes.AddAsync(invocation.Get(overwrite)
                    ? CreateOrSetAsync(client, at, data, options, invocation.Stop)
                    : CreateAsync(client, at, data, options, invocation.Get(skip), invocation.Stop));
                invocation.Console.Progress(number, "znodes read");
            }

            await writes.FinishAsync();
            invocation.Show(() => $"{writes.Done} znodes were read", () => writes.Done);
        }, path, file, overwrite, skip);
    }

    private static (string Below, byte[] Data, CreateOptions Options) Read(string line, int number)
    {
        try
        {
            return ArchiveLine.Read(line);
        }
        catch (FormatException e)
        {
            throw new ShellException($"Line {number} was not written by export: {e.Message}");
        }
    }

    private static Command Diff(ShellContext shell)
    {
        var (left, right) = (ShellCommands.Path(shell, "left"), ShellCommands.Path(shell, "right"));
        var other = ShellCommands.Value<string?>("--other", "Servers of the right subtree, if it is in another cluster.", "list");
        var help = "Compare two subtrees; the exit code is 1 if they differ.\nquoll diff /app /app --other zk2:2181";
        return shell.Define("diff", help, async invocation =>
        {
            var client = await invocation.ConnectAsync();
            await using var second = invocation.Get(other) is { } servers
                ? await ZooKeeperClient.ConnectAsync(client.Options with { ConnectionString = servers }, invocation.Stop)
                : null;
            await foreach (var difference in SubtreeDiff.CompareAsync(Walk(client, left), Walk(second ?? client, right)))
            {
                invocation.ExitCode = ExitCode.Refused;
                Show(invocation, difference);
            }

            (IAsyncEnumerable<Visited>, string) Walk(ZooKeeperClient from, Argument<string> root) => (
                Subtree.WalkAsync(from, invocation.Get(root), SubtreeParts.Data | SubtreeParts.Acl, invocation.Stop), invocation.Get(root));
        }, left, right, other);
    }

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

    private static async Task CreateAsync(
        ZooKeeperClient client, string path, byte[] data, CreateOptions options, bool skip, CancellationToken stop)
    {
        if (await client.TryCreateAsync(path, data, options, stop) is null && !skip)
            throw new ShellException($"Node already exists: {path}\nUse --overwrite to set its data, or --skip to leave it.");
    }

    private static async Task CreateOrSetAsync(
        ZooKeeperClient client, string path, byte[] data, CreateOptions options, CancellationToken stop)
    {
        if (await client.TryCreateAsync(path, data, options, stop) is null)
            await client.SetAsync(path, data, cancellationToken: stop);
    }
}

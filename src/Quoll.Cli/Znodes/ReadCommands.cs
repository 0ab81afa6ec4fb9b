using System.CommandLine;
using System.Text.Json.Nodes;
using Quoll.Client;

namespace Quoll.Cli;

/// <summary>Commands that read znodes.</summary>
internal static class ReadCommands
{
    public static IEnumerable<Command> All(ShellContext shell) =>
        [List(shell), Get(shell), Stat(shell), Count(shell), Ephemerals(shell), Sync(shell)];

    private static Command List(ShellContext shell)
    {
        var (path, stat, watch) = (ShellCommands.PathOrRoot(shell), ShellCommands.StatFlag(), new WatchFlag());
        var recursive = new Option<bool>("-R") { Description = "Recursive: list all descendants." };
        var help = "List the children of a znode.\nquoll ls -R /app";
        return shell.Define("ls", help, StreamedOutput.Of(async invocation =>
        {
            var (client, at) = (await invocation.ConnectAsync(), invocation.Get(path));
            if (invocation.Get(recursive))
            {
                if (watch.IsSet(invocation))
                    throw new UsageException("-R and -w cannot be combined. To watch a subtree, use addWatch.");

                // In zkCli's order: all children of a znode, then what is below each.
                await foreach (var visited in Subtree.WalkAsync(client, at, SubtreeParts.None, invocation.Stop))
                {
                    var below = visited.Children.Select(name => Subtree.Join(visited.Path, name));
                    foreach (var listed in visited.Depth == 0 ? below.Prepend(at) : below)
                        invocation.Show(() => listed, () => listed);
                }

                return;
            }

            var (children, changed) = await WatchCommands.ReadAsync(
                watch.IsSet(invocation), () => client.GetChildrenAndWatchAsync(at, invocation.Stop),
                () => client.GetChildrenAsync(at, invocation.Stop));
            Array.Sort(children.Names, string.CompareOrdinal);
            var names = $"[{string.Join(", ", children.Names)}]";
            invocation.Show(
                () => invocation.Get(stat) ? $"{names}\n{StatText.Write(children.Stat)}" : names,
                () => JsonAnswer.Array(children.Names));
            await WatchCommands.FollowAsync(invocation, changed, WatchKinds.Children);
        }, invocation => invocation.Get(recursive) && invocation.Console.HasResult),
        path, stat, watch.Option, recursive, watch.Word);
    }

    private static Command Get(ShellContext shell)
    {
        var (path, stat, watch) = (ShellCommands.Path(shell), ShellCommands.StatFlag(), new WatchFlag());
        var base64 = new Option<bool>("-b") { Description = "Show the data as base64." };
        var dump = new Option<bool>("-x") { Description = "Show the data as a hex dump." };
        var (past, moment) = (new PastCommands(),
            MomentText.Option("Show the data at this time or zxid, from a server's files or from backups."));
        return shell.Define("get", "Show the data of a znode.\nquoll get -s /app/config", async invocation =>
        {
            var (at, point) = (invocation.Get(path), invocation.Get(moment));
            var isPast = point != default || invocation.Get(past.Data) is not null;
            if (isPast && watch.IsSet(invocation))
                throw new UsageException("An earlier version can't be watched.");
            var client = isPast ? null : await invocation.ConnectAsync();
            var (znode, changed) = client is null ? (await past.GetAsync(invocation, at, point), null) : await WatchCommands.ReadAsync(
                watch.IsSet(invocation), () => client.GetAndWatchAsync(at, invocation.Stop), () => client.GetAsync(at, invocation.Stop));
            var format = invocation.Get(base64) ? ByteFormat.Base64 : invocation.Bytes;

            // A file or a pipe receives the unchanged bytes.
            var isText = format == ByteFormat.Text && invocation.Format == OutputFormat.Text;
            var isOnlyData = changed is null && !invocation.Get(dump) && !invocation.Get(stat);
            var isPlain = isText && isOnlyData && !znode.IsDataNull && shell.IsSingleCommand;
            if (shell.IsZkCli && invocation.Format == OutputFormat.Text)
            {
                // Empty data is an empty line.
                invocation.Console.Line(Text(znode, format, invocation.Get(dump), invocation.Get(stat)));
            }
            else if (!isPlain || !invocation.Console.TryWrite(znode.Data))
            {
                invocation.Show(
                    () => Text(znode, format, invocation.Get(dump), invocation.Get(stat)),
                    () => new JsonObject
                    {
                        { "path", at }, JsonAnswer.Data(znode.IsDataNull ? null : znode.Data, format), JsonAnswer.Stat(znode.Stat),
                    });
            }

            await WatchCommands.FollowAsync(invocation, changed);
        }, path, stat, watch.Option, base64, dump, moment, past.Data, past.Logs, watch.Word);
    }

    private static string Text(in Znode znode, ByteFormat format, bool isDump, bool hasStat)
    {
        var data = znode.IsDataNull ? "null"u8.ToArray() : znode.Data;
        var written = isDump ? ZnodeBytes.Dump(data) : ZnodeBytes.Write(data, format);
        return hasStat ? $"{written}\n{StatText.Write(znode.Stat)}" : written;
    }

    private static Command Stat(ShellContext shell)
    {
        var (path, watch) = (ShellCommands.Path(shell), new WatchFlag());
        return shell.Define("stat", "Show the stat of a znode.\nquoll stat /app/config", async invocation =>
        {
            var (client, at) = (await invocation.ConnectAsync(), invocation.Get(path));
            var (found, changed) = await WatchCommands.ReadAsync(
                watch.IsSet(invocation), () => client.ExistsAndWatchAsync(at, invocation.Stop),
                () => client.ExistsAsync(at, invocation.Stop));
            if (found is { } stat)
                invocation.Show(() => StatText.Write(stat), () => new JsonObject { JsonAnswer.Stat(stat) });
            else if (changed is null)
                throw new NoNodeException(at, $"There is no {at}.");
            else
                invocation.Console.Error($"Node does not exist: {at}");

            await WatchCommands.FollowAsync(invocation, changed);
            if (found is null && shell.IsZkCli)
                invocation.ExitCode = ExitCode.Refused;
        }, path, watch.Option, watch.Word);
    }

    private static Command Count(ShellContext shell)
    {
        var path = ShellCommands.Path(shell);
        var help = "Count all descendants of a znode.\nquoll getAllChildrenNumber /app";
        return shell.Define("getAllChildrenNumber", help, async invocation =>
        {
            var count = await (await invocation.ConnectAsync()).CountDescendantsAsync(invocation.Get(path), invocation.Stop);
            invocation.Show(() => $"{count}", () => count);
        }, path);
    }

    private static Command Ephemerals(ShellContext shell)
    {
        var path = ShellCommands.PathOrRoot(shell);
        var help = "List this session's ephemeral znodes below a path.\ngetEphemerals /workers";
        return shell.Define("getEphemerals", help, async invocation =>
        {
            var client = await invocation.ConnectAsync();
            var found = await client.GetEphemeralsAsync(invocation.Get(path), invocation.Stop);
            Array.Sort(found, string.CompareOrdinal);
            invocation.Show(() => $"[{string.Join(", ", found)}]", () => JsonAnswer.Array(found));
        }, path);
    }

    private static Command Sync(ShellContext shell)
    {
        var path = ShellCommands.Path(shell);
        return shell.Define("sync", "Wait until the server is up to date with the leader.\nquoll sync /", async invocation =>
        {
            await (await invocation.ConnectAsync()).SyncAsync(invocation.Get(path), invocation.Stop);
            invocation.Show(() => "Sync is OK", () => true);
        }, path);
    }
}

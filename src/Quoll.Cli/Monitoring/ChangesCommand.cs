using System.CommandLine;
using System.Text.Json;
using System.Text.RegularExpressions;
using Quoll.Admin.Shapes;
using Quoll.Client.Requests;
using Quoll.Protocol;

namespace Quoll.Cli;

/// <summary><c>changes</c>: shows the transactions of a subtree, in order and each once.</summary>
internal static partial class ChangesCommand
{
    public static Command Create(ShellContext shell)
    {
        var path = ShellCommands.PathOrRoot(shell);
        var follow = new Option<bool>("--follow", "-f") { Description = "Wait for further changes." };
        var after = ShellCommands.Value<string?>(
            "--after", "Where to begin: a zxid (exclusive), 'now' or 'oldest'. "
                + "The default is 'oldest', or 'now' with --follow.", "zxid");
        var help =
            "Show every change of a znode and its subtree, in order.\n"
            + "quoll changes /app --follow\n"
            + "quoll changes /app --after 0x100000007 -o json";

        // The feed may have nothing to show for a long time, so its first line is enough to end without a reader.
        var isFirst = true;
        return shell.Define("changes", help, StreamedOutput.Of(async invocation =>
        {
            var start = invocation.Get(after) ?? (invocation.Get(follow) ? "now" : "oldest");
            if (!Start().IsMatch(start))
                throw new UsageException("--after: expected a zxid such as 0x100000007, 'now' or 'oldest'.");
            Paths.Validate(invocation.Get(path));
            var servers = shell.Settings.Client(invocation.Parsed).ConnectionString;
            var root = servers.Split('/', 2) is [_, { Length: > 0 } chroot] ? $"/{chroot}" : "";
            var query = $"below={Uri.EscapeDataString(root + invocation.Get(path))}&follow={invocation.Get(follow)}"
                + $"&show={(invocation.Format == OutputFormat.Json ? "data" : "names")}";
            isFirst = true;
            var feed = new FeedClient(invocation, query, Take) { After = start };
            await feed.RunAsync(invocation.Get(follow));

            void Take(FeedLine line)
            {
                if (isFirst && invocation.Format == OutputFormat.Text)
                    invocation.Console.Note($"Changes after {line.Zxid}:");
                isFirst = false;
                Show(line with { Changes = line.Changes?.Select(Strip).ToList() }, invocation);
            }

            FeedChange Strip(FeedChange change) => change with { Path = Paths.Strip(root, change.Path) };
        }, _ => !isFirst), path, follow, after);
    }

    private static void Show(FeedLine line, Invocation invocation)
    {
        invocation.Show(
            () => string.Join('\n', (line.Changes ?? []).Select(change => Text(line, change))),
            () => JsonSerializer.SerializeToNode(line, FeedJson.Default.FeedLine));
        if (line.Withheld > 0 && invocation.Format == OutputFormat.Text)
        {
            invocation.Console.Note(
                $"Not shown: {Plural.Of(line.Withheld, "change")} of znodes that you have no permission to list.");
        }

        invocation.Console.Flush();
    }

    private static string Text(FeedLine line, FeedChange change) =>
        $"{line.Zxid}  {StatText.Utc(line.At!.Value)}  {line.Session}  {change.Kind,-6}  {change.Path}";

    [GeneratedRegex(@"\A(now|oldest|0x[0-9a-fA-F]{1,16})\z")]
    private static partial Regex Start();
}

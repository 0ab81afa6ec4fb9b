using System.CommandLine;
using System.Text.Json.Nodes;
using Quoll.Client;
using Quoll.Protocol;
using Quoll.Tools.Backups;
using Quoll.Tools.Subtrees;
using Quoll.Tools.Transactions;

namespace Quoll.Cli;

/// <summary>Shows earlier versions of a znode, from a server's files: <c>history</c>, and <c>--at</c>.</summary>
internal sealed class PastCommands
{
    private const int MaxShown = 60;

    public Option<string?> Data { get; } = ShellCommands.Value<string?>(
        "--data",
        "The zoo.cfg, data directory or backups to read. Default: ./quoll-data if the server uses that directory. "
        + $"Without --server, {LocalConfigFile.Packaged} is tried next.",
        "path");

    public Option<string?> Logs { get; } = Sources.DataLog();

    /// <summary>Without a path, the prompt's own list of commands is shown; null outside the prompt.</summary>
    public Command History(ShellContext shell, Action? listCommands = null)
    {
        var path = ShellCommands.Path(shell);
        path.Arity = listCommands is null ? ArgumentArity.ExactlyOne : ArgumentArity.ZeroOrOne;
        var help = listCommands is null
            ? "List the changes of a znode from transaction logs or backups.\n"
                + "quoll history /app/config --data /etc/quoll/zoo.cfg"
            : "List the last commands, with their numbers. With a path, list the changes of that znode instead.";
        return shell.Define("history", help, StreamedOutput.Of(async invocation =>
        {
            if (invocation.Parsed.GetValue(path) is { } at)
                await ListAsync(invocation, await SourceOfAsync(invocation, at), RealPath(invocation, at));
            else
                listCommands!();
        }), path, Data, Logs);
    }

    /// <summary>Reads a znode as it was at a point, and says which moment that is.</summary>
    public async Task<Znode> GetAsync(Invocation invocation, string path, BackupPoint point)
    {
        var then = (await WalkAsync(invocation, path, point)).First();
        return new Znode(then.Data, then.Stat) { IsDataNull = then.IsDataNull };
    }

    /// <summary>The same for a znode and all below it.</summary>
    public async Task<IEnumerable<Visited>> WalkAsync(Invocation invocation, string path, BackupPoint point)
    {
        var source = await SourceOfAsync(invocation, path);
        var restored = await Sources.LoadAsync(invocation, source, invocation.Get(Logs), point, ignoresDigests: false);
        invocation.Console.Note($"State as of {Sources.MomentOf(restored)}");
        var (tree, real) = (new SavedTree(restored.State.Database.Tree), RealPath(invocation, path));
        return tree.Contains(real)
            ? tree.Walk(real)
                .Select(then => then with { Path = ZnodeCopy.PathIn(path, Subtree.Below(real, then.Path)) })
            : throw new ShellException($"There was no {path} at the requested time or zxid.");
    }

    /// <summary>The configuration of this machine's server, whose files say nothing about another server.</summary>
    /// <exception cref="UsageException">There is none, or the command names a server.</exception>
    public static string LocalSource(Invocation invocation)
    {
        var usual = LocalConfigFile.Find();
        var isOwn = !invocation.Shell.Settings.IsServerGiven(invocation.Parsed) && File.Exists(usual);
        return isOwn ? usual : throw TrialData.NotFound("in --data");
    }

    /// <summary>The path with the chroot of <c>--server</c>.</summary>
    public static string RealPath(Invocation invocation, string path) =>
        ZnodeCopy.PathIn(invocation.Chroot ?? "/", path.TrimEnd('/'));

    private async Task<string> SourceOfAsync(Invocation invocation, string path)
    {
        if (invocation.Get(Data) is { } named)
            return named;
        if (await TrialData.FindAsync(invocation) is { } found)
        {
            // The user has not asked for files, and expects the znode's ACL to apply. This read fails if it forbids.
            var client = await invocation.ConnectAsync();
            await client.TryGetAsync(path, invocation.Stop);
            return found;
        }

        return LocalSource(invocation);
    }

    private async Task ListAsync(Invocation invocation, string source, string path)
    {
        var (count, logs, unknown) = (0, invocation.Get(Logs), default(Zxid?));
        var complete = Sources.IsServer(source)
            ? new CompleteChanges(Sources.OpenWholeServer(source, logs), path, invocation.Stop)
            : null;
        var (spans, end) = await Sources.ReadLogsAsync(invocation, source, logs, default, txn =>
        {
            var decoded = DecodedTxn.Read(txn, changed => changed == path);
            var changes = (complete?.In(decoded) ?? LoggedChange.In(decoded)).ToList();
            if (changes is [{ IsIncomplete: true } close, ..])
                unknown = new Zxid(close.Header.Zxid);
            count += Show(invocation, changes.FindAll(change => change.Path == path));
        });
        if (spans.Count == 0)
            throw new UsageException("A snapshot has no history. Pass the data directory or backups in --data.");
        if (unknown is not null)
        {
            invocation.Console.Note(
                $"Up to zxid {unknown}, this list may omit the deletes of ephemeral znodes whose session ended.");
        }

        var known = string.Join(". After a gap, they cover the transactions ", spans.Select(span =>
            span.After == default ? $"up to zxid {span.Last}" : $"after zxid {span.After} up to {span.Last}"));
        var rest = end == LogEnd.MissingFile ? " Later changes are unknown, because a log file is missing." : "";
        invocation.Console.Note(
            $"{Plural.Of(count, "change")}. The logs cover the transactions {known}.{rest} "
            + "To see a full value, run get --at ZXID PATH.");
    }

    private static int Show(Invocation invocation, List<LoggedChange> changes)
    {
        foreach (var change in changes)
        {
            var (zxid, session) = (new Zxid(change.Header.Zxid), $"0x{change.Header.ClientId:x}");
            var time = BackupPoint.TextOf(DateTimeOffset.FromUnixTimeMilliseconds(change.Header.Time));
            var what = $"{change.Kind} {change.Detail}".TrimEnd();
            invocation.Show(
                () => $"{time}  {zxid}  session {session}  {what}{Beginning(change.Data, invocation.Bytes)}",
                () =>
                {
                    var json = new JsonObject { ["time"] = StatText.Utc(change.Header.Time), ["zxid"] = $"{zxid}", ["session"] = session };
                    json["change"] = change.Kind;
                    if (change.Data is { } data)
                        json.Add(JsonAnswer.Data(data, invocation.Bytes));
                    return json;
                });
        }

        return changes.Count;
    }

    private static string Beginning(byte[]? data, ByteFormat format)
    {
        if (data is null or [])
            return "";
        var text = ZnodeBytes.Write(data, format == ByteFormat.Text && !ZnodeBytes.IsText(data) ? ByteFormat.Hex : format);
        var line = string.Concat(text.Take(MaxShown).Select(letter => char.IsControl(letter) ? ' ' : letter));
        return $": {line}{(text.Length > MaxShown ? "…" : "")}";
    }
}

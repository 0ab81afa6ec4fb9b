using System.CommandLine;
using System.Globalization;
using System.Text;
using System.Text.Json;
using Quoll.Protocol;
using Quoll.Server.Status;
using Quoll.Storage;

namespace Quoll.Cli.Toolkit;

/// <summary>
/// <c>quoll toolkit</c>: the file tools of Apache's server, with their output. The scripts of the same names, in <c>packaging/bin</c>,
/// call it.
/// </summary>
internal static class ToolkitCommand
{
    private static readonly FileDisk Disk = new() { IsReadOnly = true };

    public static Command Create(ShellContext shell) => new(
        "toolkit",
        "Read the files of a data directory as Apache's tools do, for scripts that expect their output.\n"
        + "quoll toolkit log /var/lib/quoll/version-2/log.1\nquoll toolkit summary snapshot.0 /app 2")
    {
        Log(shell), Snapshot(shell), Summary(shell),
        shell.Define("version", "Show the version as zkServer.sh does.", invocation =>
            invocation.Console.Line($"Apache ZooKeeper, version {ServerCounters.FullVersion}")),
    };

    private static Argument<FileInfo> File() => new Argument<FileInfo>("file").AcceptExistingOnly();

    private static Command Log(ShellContext shell)
    {
        var file = File();
        var until = new Option<string>("--until")
        {
            Description = "Copy the transactions up to this zxid to a new file, named FILE.chopped plus the zxid.",
            HelpName = "zxid",
        };
        var repair = new Option<bool>("--repair")
        {
            Description = "Copy the transactions before the first corrupt record to FILE.fixed.",
        };
        var help = "List the transactions of a log as TxnLogToolkit does.";
        return shell.Define("log", help, StreamedOutput.Of(invocation =>
        {
            var log = invocation.Get(file);
            if (invocation.Get(until) is { } zxid)
                invocation.Console.Note($"Copied transactions up to {zxid} to {LogCut.After(log, ReadZxid(zxid))}.");
            else if (invocation.Get(repair))
                Repair(invocation, log);
            else
                List(invocation, log);
        }), file, until, repair);
    }

    private static void List(Invocation invocation, FileInfo file)
    {
        using var log = new TxnLogReader(Disk, file.FullName, LogFile.MaxTxn);
        invocation.Console.Line("ZooKeeper Transactional Log File with dbid 0 txnlog format version 2");
        var count = 0;
        for (; log.TryRead(out var txn); count++)
            Print(invocation, ToolkitTxn.Write(txn));
        invocation.Console.Line($"EOF reached after {count} txns.");
    }

    private static void Print(Invocation invocation, string line)
    {
        invocation.Stop.ThrowIfCancellationRequested();
        invocation.Console.Line(line);
    }

    private static void Repair(Invocation invocation, FileInfo log)
    {
        var (copy, count, damage) = LogCut.BeforeDamage(log);
        if (damage is not null)
            invocation.Console.Note(damage);
        invocation.Console.Line(damage is null
            ? $"The log is intact. {copy} is a copy with its {Plural.Of(count, "transaction")}."
            : $"Copied the {Plural.Of(count, "transaction")} before the corrupt record to {copy}. "
                + "Later transactions were not copied, and may have been acknowledged to clients. "
                + "If another server has them, copy that server's data instead.");
    }

    // As Apache's tool: decimal, or hexadecimal with 0x.
    private static long ReadZxid(string text)
    {
        var isHex = text.StartsWith("0x", StringComparison.OrdinalIgnoreCase);
        var style = isHex ? NumberStyles.AllowHexSpecifier : NumberStyles.None;
        return long.TryParse(isHex ? text[2..] : text, style, CultureInfo.InvariantCulture, out var zxid)
            ? zxid : throw new UsageException($"{text}: expected a zxid, such as 0x100000004.");
    }

    private static Command Snapshot(ShellContext shell)
    {
        var file = File();
        var data = new Option<bool>("--data") { Description = "Show the data of each znode, in base64." };
        var json = new Option<bool>("--json") { Description = "Print the znode sizes in ncdu's JSON format." };
        var help = "List the znodes of a snapshot as SnapshotFormatter does.";
        return shell.Define("snapshot", help, StreamedOutput.Of(invocation =>
        {
            var snapshot = invocation.Get(file);
            var tree = Read(snapshot, new SizeTree());
            if (invocation.Get(json))
            {
                invocation.Console.Line(ToNcdu(tree));
                return;
            }

            // Apache's tool counts the root twice.
            invocation.Console.Line($"ZNode Details (count={tree.At("/")!.Sum().Below + 2}):");
            var details = Read(snapshot, new SnapshotDetails(line => Print(invocation, line), invocation.Get(data)));
            var named = DataFiles.Snapshots(Disk, snapshot.DirectoryName!).Find(each => each.Path == snapshot.FullName);
            details.WriteEnd(named.Zxid.Value);
        }), file, data, json);
    }

    private static Command Summary(ShellContext shell)
    {
        var file = File();
        var path = new Argument<string>("path");
        var depth = new Argument<int>("depth");
        var help = "Count the znodes and bytes below a path in a snapshot, as SnapshotRecursiveSummary does; "
            + "depth 0 means unlimited.";
        return shell.Define("summary", help, invocation =>
        {
            var start = invocation.Get(path);
            var top = Read(invocation.Get(file), new SizeTree()).At(start)
                ?? throw new ShellException($"The snapshot has no znode {start}.");
            Sum(invocation, top, start, 0, invocation.Get(depth));
            invocation.Console.Line("");
        }, file, path, depth);
    }

    private static void Sum(Invocation invocation, SizeTree.Branch branch, string path, int level, int depth)
    {
        if (branch.Children.Count == 0 || (depth != 0 && level > depth))
            return;
        var (below, bytes) = branch.Sum();
        var dashes = new string('-', 2 * level);
        invocation.Console.Line($"{dashes} {path}\n{dashes}   children: {below}\n{dashes}   data: {bytes}");
        foreach (var child in branch.Children)
            Sum(invocation, child, $"{path.TrimEnd('/')}/{child.Name}", level + 1, depth);
    }

    private static T Read<T>(FileInfo file, T handler)
        where T : ISnapshotHandler
    {
        using var reader = new SnapshotReader(Disk, file.FullName, LogFile.MaxTxn);
        reader.ReadAll(handler);
        return handler;
    }

    private static string ToNcdu(SizeTree tree)
    {
        using var bytes = new MemoryStream();
        using (var json = new Utf8JsonWriter(bytes))
        {
            json.WriteStartArray();
            json.WriteNumberValue(1);
            json.WriteNumberValue(0);
            json.WriteStartObject();
            json.WriteString("progname", "quoll");
            json.WriteString("progver", ServerCounters.OwnVersion);
            json.WriteNumber("timestamp", DateTimeOffset.UtcNow.ToUnixTimeMilliseconds());
            json.WriteEndObject();
            var inode = 1000;
            WriteBranch(json, tree.At("/")!, ref inode);
            json.WriteEndArray();
        }

        return Encoding.UTF8.GetString(bytes.ToArray());
    }

    // To ncdu, a znode with children is a directory: an array that begins with the directory itself.
    private static void WriteBranch(Utf8JsonWriter json, SizeTree.Branch branch, ref int inode)
    {
        if (branch.Children.Count > 0)
            json.WriteStartArray();
        json.WriteStartObject();
        json.WriteString("name", branch.Name.Length > 0 ? branch.Name : "/");
        json.WriteNumber("asize", branch.Size);
        json.WriteNumber("dsize", branch.Size);
        json.WriteNumber("dev", 0);
        json.WriteNumber("ino", ++inode);
        json.WriteEndObject();
        foreach (var child in branch.Children)
            WriteBranch(json, child, ref inode);
        if (branch.Children.Count > 0)
            json.WriteEndArray();
    }
}

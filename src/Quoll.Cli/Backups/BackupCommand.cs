using System.CommandLine;
using System.Globalization;
using System.Net;
using System.Text.Json.Nodes;
using Quoll.Cli.Shell;
using Quoll.Protocol;
using Quoll.Server.Api;
using Quoll.Server.Backups;
using Quoll.Server.Config;

namespace Quoll.Cli.Backups;

/// <summary><c>quoll backup</c>: saves the data of a running server, lists what was saved, and checks it.</summary>
internal static class BackupCommand
{
    public static Command Create(ShellContext shell)
    {
        var target = Target();
        var data = new Option<string?>("--data")
        {
            Description = "The server's configuration file (zoo.cfg), or its data directory.",
            HelpName = "path",
            Required = true,
        };
        var logs = ShellCommands.Value<string?>("--data-log", "Directory of the transaction logs, if it is another.", "directory");
        var stopped = new Option<bool>("--stopped") { Description = "The server is stopped: back up everything that is on disk." };
        var keep = ShellCommands.Time("--keep", "Then delete what no moment within this time needs, such as 30d.", isSeconds: false);
        var help = "Save what a running server has changed since the last backup, up to its last confirmed change.\n"
            + "quoll backup /backups --data /etc/zookeeper/conf/zoo.cfg --keep 30d";
        var command = shell.Define("backup", help, async invocation =>
        {
            var store = Open(invocation.Get(target), mayBeNew: true);
            var source = await FindAsync(invocation, invocation.Get(data)!, invocation.Get(logs), invocation.Get(stopped));
            var run = await new BackupWriter(store, source, TimeProvider.System).RunAsync(invocation.Stop);
            invocation.Show(() => Describe(run), () => ToJson(run));
            if (invocation.Get(keep) is { } time
                && await BackupRetention.DeleteBeforeAsync(store, run.Time - time, invocation.Stop) is > 0 and var deleted)
                invocation.Console.Note($"{deleted} old files were deleted");
        }, target, data, logs, stopped, keep);
        command.Subcommands.Add(List(shell));
        command.Subcommands.Add(Verify(shell));
        return command;
    }

    public static Argument<string> Target() => new("target") { Description = "Folder of the backups, or s3://bucket/prefix." };

    public static IBackupStore Open(string target, bool mayBeNew)
    {
        if (target.StartsWith(S3Store.Scheme, StringComparison.Ordinal))
            return new S3Store(target, Environment.GetEnvironmentVariable);
        if (mayBeNew)
            FolderStore.Create(target);
        return new FolderStore(Path.GetFullPath(target));
    }

    private static Command List(ShellContext shell)
    {
        var target = Target();
        return shell.Define("list", "List the backups in a folder.\nquoll backup list /backups", async invocation =>
        {
            var store = Open(invocation.Get(target), mayBeNew: false);
            foreach (var name in BackupRun.In(await store.ListAsync(invocation.Stop)))
            {
                var run = await BackupRun.ReadAsync(store, name, invocation.Stop);
                invocation.Show(() => Describe(run), () => ToJson(run));
            }
        }, target);
    }

    private static Command Verify(ShellContext shell)
    {
        var (target, at) = (Target(), RestoreCommand.At());
        var help = "Check every file, and load the newest state, or that of --at.\nquoll backup verify /backups";
        return shell.Define("verify", help, async invocation =>
        {
            var store = Open(invocation.Get(target), mayBeNew: false);
            using var reader = new BackupReader(store);
            foreach (var name in BackupRun.In(await store.ListAsync(invocation.Stop)))
            {
                foreach (var file in (await BackupRun.ReadAsync(store, name, invocation.Stop)).Files)
                {
                    invocation.Console.Progress(file.Name);
                    await reader.CheckAsync(file, invocation.Stop);
                }
            }

            var restored = await reader.LoadAsync(invocation.Get(at), invocation.Stop);
            var state = restored.State;
            if (state.DigestMismatches > 0)
            {
                throw new InvalidDataException(
                    $"{state.DigestMismatches} transactions do not fit the znodes before them: changes are missing in the backup.");
            }

            invocation.Show(
                () => $"Everything is whole. The state up to {state.LastZxid} has {state.ZnodeCount} znodes.",
                () => new JsonObject { ["zxid"] = $"{state.LastZxid}", ["znodes"] = state.ZnodeCount });
        }, target, at);
    }

    private static async Task<BackupSource> FindAsync(Invocation invocation, string data, string? logs, bool isStopped)
    {
        var server = invocation.Shell.Settings.Client(invocation.Parsed).ConnectionString;
        if (!Directory.Exists(data))
        {
            var read = ServerConfigReader.ReadForTool(data, Environment.GetEnvironmentVariable);
            if (read.Config is not { } config)
                throw new UsageException(string.Join('\n', read.Errors));
            (data, logs) = (config.Storage.DataDir, logs ?? config.Storage.LogDir);
            if (!invocation.Shell.Settings.IsServerGiven(invocation.Parsed))
                server = AddressOf(config);
        }

        var source = BackupSource.In(data, logs ?? data);
        return isStopped ? source : source with { Server = server, Ask = () => AskAsync(invocation, server) };
    }

    /// <summary>The address at which programs on this machine reach a server.</summary>
    public static string AddressOf(ServerConfig config)
    {
        var (own, port) = config.Listen.Port is { } plain ? (config.Listen.Address, plain) : (config.Tls.Address, config.Tls.Port ?? 0);
        var isEvery = own is null || own.Equals(IPAddress.Any) || own.Equals(IPAddress.IPv6Any);
        return $"{new IPEndPoint(isEvery ? IPAddress.Loopback : own!, port)}";
    }

    private static async Task<Zxid> AskAsync(Invocation invocation, string server)
    {
        var answer = await AskedServer.AskAsync(server, invocation.Tls, invocation.Stop);
        return answer.Serves && answer.Zxid is { } zxid
            ? new Zxid(zxid)
            : throw new ShellException(
                $"{server} does not serve clients ({(answer.Answers ? answer.Mode : answer.Why)}), and only it knows which changes are "
                + "confirmed. Name the server of this data directory in --server; if it is stopped, use --stopped.");
    }

    private static string Describe(BackupRun run)
    {
        var what = (run.Snapshot, run.Log) switch
        {
            (null, null) => "no changes",
            (null, _) => $"changes up to {run.Last}",
            (_, null) => $"snapshot of {run.SnapshotZxid}",
            _ => $"snapshot of {run.SnapshotZxid}, changes up to {run.Last}",
        };
        return string.Create(CultureInfo.InvariantCulture, $"{run.Time:u}  {run.Files.Sum(file => file.Bytes),12:N0} bytes  {what}");
    }

    private static JsonObject ToJson(BackupRun run) => new()
    {
        ["time"] = StatText.Utc(run.Time.ToUnixTimeMilliseconds()),
        ["zxid"] = $"{run.Last}",
        ["bytes"] = run.Files.Sum(file => file.Bytes),
        ["snapshot"] = run.Snapshot is null ? null : $"{run.SnapshotZxid}",
    };
}

using System.CommandLine;
using System.Globalization;
using System.Text.Json.Nodes;
using Quoll.Protocol;
using Quoll.Server.Files;
using Quoll.Storage;
using Quoll.Tools.Backups;

namespace Quoll.Cli.Backups;

/// <summary><c>quoll backup</c>: saves the data of a running server, lists what was saved, and checks it.</summary>
internal static class BackupCommand
{
    public static Command Create(ShellContext shell)
    {
        var (target, logs) = (Target(), Sources.DataLog());
        var data = new Option<string?>("--data")
        {
            Description = "The server's configuration file (zoo.cfg), or its data directory.",
            HelpName = "path",
            Required = true,
        };
        var stopped = new Option<bool>("--stopped")
        {
            Description = "Back up a stopped server, including all transactions on its disk.",
        };
        var keep = ShellCommands.Time(
            "--keep",
            "Retention period, such as 30d. Backup files needed only for older restore points are deleted.",
            isSeconds: false);
        var help = "Make an incremental backup of a running server, up to its last committed transaction.\n"
            + "quoll backup /backups --data /etc/zookeeper/conf/zoo.cfg --keep 30d";
        var command = shell.Define("backup", help, async invocation =>
        {
            using var store = Sources.OpenStore(invocation, invocation.Get(target));
            var source = invocation.Get(stopped)
                ? await OfStoppedAsync(invocation, Sources.OpenWholeServer(invocation.Get(data)!, invocation.Get(logs)))
                : OfRunning(invocation, invocation.Get(data)!, invocation.Get(logs));
            (store as FolderStore)?.PrepareFor(source.Snapshots, invocation.Console.Note);
            var run = await new BackupWriter(store, source, TimeProvider.System, invocation.Console.Note).RunAsync(invocation.Stop);
            invocation.Show(() => Describe(run), () => ToJson(run));
            SaveNote(invocation, source, run);
            if (invocation.Get(keep) is not { } time)
                return;
            var old = await BackupRetention.DeleteBeforeAsync(store, run, run.Time - time, invocation.Console.Note, invocation.Stop);
            if (old > 0)
                invocation.Console.Note($"{Plural.Of(old, "old file was", "old files were")} deleted");
        }, target, data, logs, stopped, keep);
        command.Subcommands.Add(List(shell));
        command.Subcommands.Add(Verify(shell));
        return command;
    }

    private static Argument<string> Target() => new("target") { Description = "Folder of the backups, or s3://bucket/prefix." };

    private static Command List(ShellContext shell)
    {
        var target = Target();
        return shell.Define("list", "List the backups in a folder.\nquoll backup list /backups", async invocation =>
        {
            using var store = Sources.OpenStore(invocation, invocation.Get(target));
            var list = await BackupList.ReadAsync(store, invocation.Console.Note, invocation.Stop);
            foreach (var name in list.Descriptions)
            {
                try
                {
                    var run = await list.DescribeAsync(name);
                    invocation.Show(() => Describe(run), () => ToJson(run));
                }
                catch (InvalidDataException e)
                {
                    invocation.Console.Error(e.Message);
                    invocation.ExitCode = ExitCode.Refused;
                }
            }
        }, target);
    }

    private static Command Verify(ShellContext shell)
    {
        var (target, at) = (Target(), MomentText.Option("Load the state at this time or zxid; by default the newest."));
        var help = "Check every file, and load the newest state, or the state at --at.\nquoll backup verify /backups";
        return shell.Define("verify", help, async invocation =>
        {
            using var store = Sources.OpenStore(invocation, invocation.Get(target));
            using var reader = new BackupReader(store, TimeProvider.System, invocation.Console.Note);
            var faults = await reader.CheckAsync(invocation.Console.Progress, invocation.Stop);
            faults.ForEach(invocation.Console.Error);
            var restored = await reader.LoadAsync(invocation.Get(at), invocation.Stop);
            if (restored.DigestMismatch is { } mismatch)
                throw new InvalidDataException($"{invocation.Get(target)}: {mismatch}.");
            var state = restored.State;
            if (faults.Count > 0)
                throw new InvalidDataException(
                    $"Despite these errors, the state as of {Sources.MomentOf(restored)} can still be restored.");
            invocation.Show(
                () => $"Backup verified: {Plural.Of(state.ZnodeCount, "znode")} at "
                    + $"zxid {state.LastZxid} ({BackupPoint.TextOf(restored.Time)}).",
                () => new JsonObject { ["zxid"] = $"{state.LastZxid}", ["znodes"] = state.ZnodeCount, ["time"] = Utc(restored.Time) });
        }, target, at);
    }

    private static async Task<BackupSource> OfStoppedAsync(Invocation invocation, BackupSource source)
    {
        var isRunning = DataDirectory.IsLocked(source.DataDir) || DataDirectory.ForeignWriter(source.Logs) is not null
            || (source.Server is { } server && (await ShellSurvey.AskAsync(invocation, server)).Runs);
        return isRunning
            ? throw new ShellException(
                $"A server is running on {source.DataDir}, so its newest transactions may be uncommitted. "
                + "Omit --stopped.")
            : source with { Server = null };
    }

    private static BackupSource OfRunning(Invocation invocation, string data, string? logs)
    {
        var source = Sources.OpenServer(data, logs);
        var own = ServerAccess.Adopt(invocation, data) ?? source.Server;
        var named = invocation.Servers.ToList();
        var isNamed = invocation.Shell.Settings.IsServerGiven(invocation.Parsed) && named.Count == 1;
        var server = (isNamed ? null : own) ?? (named is [var one] ? one : throw new UsageException(
            "--server must name only the server that uses this data directory. "
            + "Alternatively, pass its configuration file in --data."));
        return source with { Server = server, Ask = () => AskAsync(invocation, server, source) };
    }

    private static async Task<Zxid> AskAsync(Invocation invocation, string server, BackupSource source)
    {
        // A read-only server has applied its whole log, confirmed or not.
        var (answer, end) = await OwnServer.AskAsync(invocation, server, invocation.Tls);
        if (answer is not { Serves: true, IsReadOnly: false } || end is not { } zxid)
        {
            throw new ShellException(
                $"{server} is not serving clients ({(answer.Answers ? answer.Mode : answer.Why)}), so the last "
                + "committed zxid is unknown. Name the server of this data directory in --server. For a TLS port, add "
                + "--client-configuration. If the server is stopped, use --stopped.");
        }

        // The start of an epoch is in no log, so only this file shows that the directory has all changes before it.
        if (answer.HasOthers && zxid.Counter == 0 && new EpochFiles(source.Disk, source.Snapshots).Read(default).Current < zxid.Epoch)
        {
            throw new ShellException(
                $"{source.Snapshots} belongs to another server: {server} is in epoch {zxid.Epoch}, "
                + "but the data in this directory is from an earlier epoch.");
        }

        return zxid;
    }

    // The backup is good even if the user may not write to the data directory.
    private static void SaveNote(Invocation invocation, BackupSource source, BackupRun run)
    {
        try
        {
            BackupNote.Save(source.DataDir, run.Time);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            invocation.Console.Note(
                $"Could not record the time of this backup for the metrics and quoll doctor: {e.Message}");
        }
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

    private static string Utc(DateTimeOffset time) => StatText.Utc(time.ToUnixTimeMilliseconds());

    private static JsonObject ToJson(BackupRun run) => new()
    {
        ["time"] = Utc(run.Time),
        ["zxid"] = $"{run.Last}",
        ["bytes"] = run.Files.Sum(file => file.Bytes),
        ["snapshot"] = run.Snapshot is null ? null : $"{run.SnapshotZxid}",
    };
}

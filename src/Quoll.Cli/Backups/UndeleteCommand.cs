using System.CommandLine;
using Quoll.Cli.Shell;
using Quoll.Cli.Trial;
using Quoll.Protocol;
using Quoll.Tools.Backups;
using Quoll.Tools.Transactions;

namespace Quoll.Cli.Backups;

/// <summary><c>quoll undelete</c>: <c>restore --subtree</c> at the moment before the subtree was deleted.</summary>
internal static class UndeleteCommand
{
    public static Command Create(ShellContext shell)
    {
        var (path, logs) = (ShellCommands.Path(shell), BackupCommand.DataLog());
        var data = ShellCommands.Value<string?>(
            "--data", "The server's configuration file or data directory. "
                + "Not needed if the server uses ./quoll-data.", "path");
        const string Help = "Restore a deleted znode and its subtree, from a server's files.\n"
            + "quoll undelete /app --data /etc/quoll/zoo.cfg";
        return shell.Define("undelete", Help, async invocation =>
        {
            var real = PastCommands.RealPath(invocation, invocation.Get(path));
            if (Subtree.IsOfServer(real))
                throw new UsageException($"{real} is reserved for the servers. To restore a quota, use setquota.");
            var source = invocation.Get(data) ?? await TrialData.RequireAsync(invocation, "in --data");
            var point = BeforeDelete(Sources.OpenWholeServer(source, invocation.Get(logs)), real, invocation);
            var then = await Sources.LoadAsync(invocation, source, invocation.Get(logs), point, ignoresDigests: false);
            invocation.Console.Note($"The state of {Sources.MomentOf(then)}");
            var into = invocation.Get(path).TrimEnd('/').PadLeft(1, '/');
            await new SubtreeRestore(invocation, then, real, into) { RefusesExposedNames = true }
                .RunAsync(source, invocation.Get(logs));
        }, path, data, logs);
    }

    private static BackupPoint BeforeDelete(BackupSource source, string path, Invocation invocation)
    {
        var deletion = new LastDelete(path);
        var spans = DirectoryPast.ReadAll(source, txn =>
        {
            invocation.Stop.ThrowIfCancellationRequested();
            foreach (var change in LoggedChange.In(txn))
                deletion.Add(change);
        });
        if (deletion is { First: not null, IsAtStartOfLog: true } && spans[0].After.Counter > 0)
        {
            invocation.Console.Error(
                "The deletion may have begun before the oldest snapshot. Znodes deleted before that need a backup.");
        }

        return deletion.First is { } first
            ? new BackupPoint(null, new Zxid(first.Value - 1))
            : throw new ShellException(
                $"The server's logs contain no delete of {path}. For an older one, use quoll restore with a backup.");
    }
}

using System.CommandLine;
using System.Text;
using System.Text.Json.Nodes;
using Quoll.Cli.Members;
using Quoll.Cli.Shell;
using Quoll.Core.Quorum;
using Quoll.Core.Tree;
using Quoll.Server.Backups;

namespace Quoll.Cli.Backups;

/// <summary><c>quoll restore</c>: writes a data directory from backups, or brings znodes back into a running ensemble.</summary>
internal static class RestoreCommand
{
    public static Command Create(ShellContext shell)
    {
        var (target, at) = (BackupCommand.Target(), At());
        var to = ShellCommands.Value<string?>("--to", "Write a new data directory.", "directory");
        var exact = new Option<bool>("--exact")
        {
            Description = "With sessions and the old zxids: for a copy beside the ensemble, not instead of it.",
        };
        var subtree = ShellCommands.Value<string?>("--subtree", "Bring this znode and all below it back into a running ensemble.", "path");
        var into = ShellCommands.Value<string?>("--into", "Restore the subtree to another path.", "path");
        var overwrite = new Option<bool>("--overwrite") { Description = "Also restore znodes that have changed since." };
        var delete = new Option<bool>("--delete") { Description = "Also delete znodes that are newer." };
        var help = "Restore the state at any moment since the first backup.\n"
            + "quoll restore /backups --at \"2026-12-20 14:04:59\" --subtree /app\nquoll restore /backups --to /var/lib/quoll";
        return shell.Define("restore", help, async invocation =>
        {
            if (invocation.Get(to) is null == invocation.Get(subtree) is null)
                throw new UsageException("Use either --to, for a new data directory, or --subtree, for a running ensemble.");
            using var reader = new BackupReader(BackupCommand.Open(invocation.Get(target), mayBeNew: false));
            invocation.Console.Progress("loading the backup");
            var restored = await reader.LoadAsync(invocation.Get(at), invocation.Stop);
            if (invocation.Get(to) is { } directory)
            {
                await WriteAsync(invocation, restored, directory, invocation.Get(exact));
                return;
            }

            var path = invocation.Get(subtree)!;
            var live = new SubtreeRestore(invocation, restored.State.Database.Tree, path, invocation.Get(into) ?? path)
            {
                Overwrites = invocation.Get(overwrite),
                Deletes = invocation.Get(delete),
            };
            await live.RunAsync();
        }, target, at, to, exact, subtree, into, overwrite, delete);
    }

    /// <summary>The option for a moment in the past.</summary>
    public static Option<BackupPoint> At() => new("--at")
    {
        Description = "The last state at this time, or up to this zxid; by default the newest.",
        HelpName = "time|zxid",
        CustomParser = result =>
        {
            if (BackupPoint.Parse(result.Tokens[0].Value) is { } point)
                return point;
            result.AddError($"'{result.Tokens[0].Value}': expected a time such as \"2026-12-20 14:04:59\", or a zxid such as 0x100000001.");
            return default;
        },
    };

    private static async Task WriteAsync(Invocation invocation, RestoredState restored, string directory, bool isExact)
    {
        var (state, now) = (restored.State, DateTimeOffset.UtcNow);
        var sessions = state.SessionCount;
        if (!isExact)
        {
            await RefuseBesideLivingAsync(invocation, restored);
            RestoredDirectory.Renew(state, restored.Newest.Last, now);
        }

        var file = RestoredDirectory.Write(state, Path.GetFullPath(directory), now);
        invocation.Show(
            () => $"{file} has {state.ZnodeCount} znodes.\n" + (isExact
                ? "Start a server on it alone, with a configuration that names no other server."
                : $"{sessions} sessions were ended, with their ephemeral znodes. Stop all servers, replace the data directory of each by a "
                    + "copy of this one, keep its myid, and start them."),
            () => new JsonObject { ["file"] = file, ["znodes"] = state.ZnodeCount, ["zxid"] = $"{state.LastZxid}" });
    }

    // The restored data has the newest epoch: if a server with it reached the old ensemble, that would take over the restored data.
    private static async Task RefuseBesideLivingAsync(Invocation invocation, RestoredState restored)
    {
        var tree = restored.State.Database.Tree;
        var config = EnsembleConfig.Parse(Encoding.UTF8.GetString(tree.DataOf(tree.Find(Database.ConfigPath))));
        var servers = new List<string>();
        if (restored.Newest.Server is { } asked)
            servers.Add(asked);
        if (config is not null)
        {
            Member[] members = [.. config.Members.Values];
            servers.AddRange(members.Select(member => MemberStates.AddressOf(member, members, servers, isTls: false)).OfType<string>());
        }

        var answers = await new MemberStates(invocation).AskAsync(servers.Distinct());
        if (Array.Find(answers, server => server.Serves || server.IsMute) is { } living)
        {
            invocation.Confirm(
                $"{living.Server} {(living.Serves ? "serves" : "runs, and may serve")} clients. If a server with the restored data can "
                + "reach its ensemble, the whole ensemble takes over that data. For a copy beside it, use --exact. Restore nevertheless?");
        }
    }
}

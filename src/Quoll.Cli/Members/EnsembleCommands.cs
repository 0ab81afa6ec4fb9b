using System.CommandLine;
using System.Text;
using Quoll.Client;

namespace Quoll.Cli.Members;

/// <summary>Commands for the servers of an ensemble.</summary>
internal static class EnsembleCommands
{
    public static IEnumerable<Command> All(ShellContext shell) =>
    [
        Config(shell), ReconfigCommand.Create(shell), ReplaceCommand.Create(shell), LeaderCommand.Create(shell),
        BalanceCommand.Create(shell), ReloadCommand.Create(shell),
    ];

    private static Command Config(ShellContext shell)
    {
        var (stat, watch) = (ShellCommands.StatFlag(), ShellCommands.WatchFlag());
        var forClients = new Option<bool>("-c") { Description = "Only the version, and the connection string for clients." };
        return shell.Define("config", "Show the servers of the ensemble.\nquoll config -c", async invocation =>
        {
            var client = await invocation.ConnectAsync();
            var (znode, changed) = await WatchCommands.ReadAsync(
                invocation.Get(watch), () => client.GetConfigAndWatchAsync(invocation.Stop), () => client.GetConfigAsync(invocation.Stop));
            var text = Encoding.UTF8.GetString(znode.Data);
            Show(invocation, invocation.Get(forClients) ? EnsembleText.ForClients(text) : text, invocation.Get(stat) ? znode : null);
            await WatchCommands.FollowAsync(invocation, changed);
        }, stat, watch, forClients);
    }

    /// <summary>Shows an ensemble configuration, and the stat of its znode.</summary>
    public static void Show(Invocation invocation, string text, Znode? znode) => invocation.Show(
        () => znode is { } shown ? $"{text}\n{StatText.Write(shown.Stat)}" : text,
        () => JsonAnswer.Array(text.Split('\n', StringSplitOptions.RemoveEmptyEntries)));
}

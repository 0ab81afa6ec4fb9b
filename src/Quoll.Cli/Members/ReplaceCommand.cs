using System.CommandLine;

namespace Quoll.Cli.Members;

/// <summary><c>replace</c>: exchanges the servers of a running ensemble, one at a time.</summary>
internal static class ReplaceCommand
{
    private const string Quoll = "quoll";
    private const string Apache = "apache";
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(10);

    public static Command Create(ShellContext shell)
    {
        var (add, remove) = (ReconfigCommand.AddOption(), ReconfigCommand.RemoveOption());
        var to = new Option<string>("--to")
        {
            Description = "The server implementation to migrate to: quoll or apache.",
            DefaultValueFactory = _ => Quoll,
        };
        to.AcceptOnlyFromAmong(Quoll, Apache);
        to.HelpName = $"{Quoll}|{Apache}";
        var wait = ShellCommands.Time("--wait", "How long to wait for each server to start and sync; by default 10m.");
        var help = "Replace the servers of a running ensemble, one at a time, and check the ensemble after each.\n"
            + "quoll replace --server zk1,zk2,zk3\n"
            + "quoll replace -remove 1,2 -add 'server.4=zk4:2888:3888;2181,server.5=zk5:2888:3888;2181'";
        return shell.Define("replace", help, async invocation =>
        {
            var (lines, numbers) = (ReconfigCommand.Items(invocation.Get(add)), ReconfigCommand.Numbers(invocation.Get(remove)));
            if (numbers.Length > 0 && numbers.Length != lines.Length)
            {
                throw new UsageException(
                    "-remove and -add must name the same number of servers: every new server replaces an old one.");
            }

            var client = await invocation.ConnectAsync();
            var guide = new RestartGuide(invocation, invocation.Get(wait) ?? Timeout);
            var changes = new MemberChange(invocation, client, guide.Timeout);
            if (lines.Length == 0)
            {
                await new ProgramExchange(guide, invocation.Get(to) == Quoll).RunAsync(await changes.ReadAsync());
                return;
            }

            await changes.WarnOfPlaintextAsync(lines);
            var isEnabled = await changes.IsEnabledAsync();
            if (isEnabled && numbers.Length == 0)
                throw new UsageException("Specify the servers to replace with -remove, for example: "
                    + "-remove 1 -add 'server.4=...'.");
            if (!isEnabled && numbers.Length > 0)
            {
                throw new UsageException(
                    "The servers have reconfigEnabled=false, so a new server must keep the id of the old one: "
                    + $"use -add 'server.{numbers[0]}=...' without -remove.");
            }

            if (isEnabled)
                await new MemberExchange(invocation, client, guide).RunAsync([.. numbers.Zip(lines)]);
            foreach (var line in isEnabled ? [] : lines)
                await new MachineExchange(invocation, client, guide).RunAsync(line);
        }, add, remove, to, wait);
    }
}

using System.CommandLine;
using Quoll.Cli.Bench;
using Quoll.Cli.Members;

namespace Quoll.Cli;

/// <summary>The commands that work both at the prompt and as single commands.</summary>
internal static class CommandList
{
    public static IEnumerable<Command> All(ShellContext shell) =>
    [
        .. ReadCommands.All(shell), .. WriteCommands.All(shell), .. DeleteCommands.All(shell),
        .. AccessCommands.All(shell), .. QuotaCommands.All(shell), .. WatchCommands.All(shell),
        .. TreeCommands.All(shell), .. CopyCommands.All(shell), .. ArchiveCommands.All(shell),
        .. RunCommands.All(shell), .. StatusCommands.All(shell), .. EnsembleCommands.All(shell),
        EditCommand.Create(shell), MoveAclCommand.Create(shell), BenchCommand.Create(shell),
        UsageCommand.Create(shell), LocksCommand.Create(shell), ChangesCommand.Create(shell),
        new CronCommand(shell).Create(), new QueueCommand(shell).Create(), PartitionsCommand.Create(shell),
        ServicesCommand.Create(shell),
    ];
}

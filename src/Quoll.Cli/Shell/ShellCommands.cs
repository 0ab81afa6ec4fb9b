using System.CommandLine;
using Quoll.Cli.Bench;

namespace Quoll.Cli.Shell;

/// <summary>The commands that work both at the prompt and as single commands.</summary>
internal static class ShellCommands
{
    public static IEnumerable<Command> All(ShellContext shell) =>
    [
        .. ReadCommands.All(shell), .. WriteCommands.All(shell), .. DeleteCommands.All(shell), .. AccessCommands.All(shell),
        .. QuotaCommands.All(shell), .. WatchCommands.All(shell), .. TreeCommands.All(shell), .. CopyCommands.All(shell),
        .. ArchiveCommands.All(shell), .. RunCommands.All(shell), .. StatusCommands.All(shell), .. EnsembleCommands.All(shell),
        EditCommand.Create(shell), MoveAclCommand.Create(shell), BenchCommand.Create(shell),
        UsageCommand.Create(shell), LocksCommand.Create(shell), ChangesCommand.Create(shell),
        new CronCommand(shell).Create(),
    ];

    /// <summary>The path of a znode, with completion.</summary>
    public static Argument<string> Path(ShellContext shell, string name = "path")
    {
        var path = new Argument<string>(name) { Description = "Path of a znode, such as /app.", HelpName = name };
        path.CustomParser = result => result.Tokens is [var word] ? shell.WorkingPath.Resolve(word.Value) : null;
        path.CompletionSources.Add(context => PathCompletion.Of(shell, context));
        return path;
    }

    /// <summary>The path of a znode; by default the root, or the znode of the last <c>cd</c>.</summary>
    public static Argument<string> PathOrRoot(ShellContext shell)
    {
        var path = Path(shell);
        path.Arity = ArgumentArity.ZeroOrOne;
        path.DefaultValueFactory = _ => shell.WorkingPath.Current ?? "/";
        return path;
    }

    public static Option<bool> StatFlag() => new("-s") { Description = "Stat: also show the znode's stat." };

    public static Option<bool> WatchFlag() => new("-w") { Description = "Watch: report the next change." };

    /// <summary>The version that the znode must have.</summary>
    public static Option<int> Version() => Number("-v", "Only if the znode has this version.", -1, "version");

    public static Option<int> Number(string name, string description, int byDefault, string help = "number") => new(name)
    {
        Description = description,
        DefaultValueFactory = _ => byDefault,
        HelpName = help,
    };

    /// <summary>An option whose value may be missing.</summary>
    public static Option<T> Value<T>(string name, string description, string help, params string[] aliases) => new(name, aliases)
    {
        Description = description,
        HelpName = help,
    };

    /// <summary>A last argument that may be missing.</summary>
    public static Argument<T> Last<T>(string name, string? description = null) => new(name)
    {
        Arity = ArgumentArity.ZeroOrOne,
        Description = description,
    };

    public static Option<TimeSpan?> Time(string name, string description, bool isSeconds = true) => new(name)
    {
        Description = description,
        CustomParser = result => Duration.Parse(result, isSeconds),
        HelpName = "time",
    };
}

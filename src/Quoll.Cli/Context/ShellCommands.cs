using System.CommandLine;

namespace Quoll.Cli;

/// <summary>The arguments and options that many commands share.</summary>
internal static class ShellCommands
{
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

using System.CommandLine;
using System.CommandLine.Help;
using System.CommandLine.Invocation;

namespace Quoll.Cli;

/// <summary>Adds examples to the help that System.CommandLine shows, and replaces its list of commands.</summary>
internal sealed class ExampleHelp : SynchronousCommandLineAction
{
    private readonly HelpAction _plain = new();
    private readonly Dictionary<Command, string[]> _examples = [];

    private ExampleHelp(RootCommand root)
    {
        foreach (var command in root.Subcommands)
        {
            // The examples are the lines after the first line of a description.
            var lines = command.Description!.Split('\n');
            command.Description = lines[0];
            if (lines.Length > 1)
                _examples.Add(command, lines[1..]);
        }
    }

    /// <summary>Replaces the default help option. <c>/h</c> and <c>/?</c> are paths here, not calls for help.</summary>
    public static void AddTo(RootCommand root)
    {
        foreach (var plain in root.Options.OfType<HelpOption>().ToArray())
            root.Options.Remove(plain);
        root.Options.Add(new HelpOption("--help", "-h", "-?") { Action = new ExampleHelp(root) });
    }

    public override int Invoke(ParseResult parseResult)
    {
        var output = parseResult.InvocationConfiguration.Output;
        if (parseResult.CommandResult.Command is RootCommand root)
        {
            foreach (var line in CommandGroups.Help(root))
                output.WriteLine(line);
            return ExitCode.Clean;
        }

        var code = _plain.Invoke(parseResult);
        if (!_examples.TryGetValue(parseResult.CommandResult.Command, out var lines))
            return code;
        output.WriteLine(lines.Length == 1 ? "Example:" : "Examples:");
        foreach (var line in lines)
            output.WriteLine($"  {line}");
        output.WriteLine();
        return code;
    }
}

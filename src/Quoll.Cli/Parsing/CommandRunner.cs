using System.CommandLine;
using System.CommandLine.Invocation;

namespace Quoll.Cli;

/// <summary>Checks and runs the words of one command.</summary>
internal static class CommandRunner
{
    /// <summary>Runs a command line. Returns <see cref="ExitCode.Usage"/> if it is invalid.</summary>
    public static async Task<int> RunAsync(RootCommand root, IReadOnlyList<string> words, CancellationToken stop)
    {
        var line = new ParsedLine(root, words);
        var (parsed, verbatim) = (line.Result, new VerbatimWords(line));
        var refusal = verbatim.Refusal();
        if (refusal is null && verbatim.Warning() is { } warning)
            ShellConsole.TryReport(() => Console.Error.WriteLine(warning));
        if ((refusal ?? CommandWords.Mistake(parsed)) is { } mistake)
        {
            Console.Error.WriteLine(mistake);
        }
        else
        {
            if (parsed.Action is ParseErrorAction errors)
                (errors.ShowHelp, errors.ShowTypoCorrections) = (false, false);
            var code = await parsed.InvokeAsync(new InvocationConfiguration { ProcessTerminationTimeout = null }, stop);

            // With --help, missing arguments are no errors.
            if (parsed.Errors.Count == 0 || parsed.Action is ExampleHelp)
                return code;
        }

        Console.Error.WriteLine(CommandWords.HelpHint(parsed));
        return ExitCode.Usage;
    }
}

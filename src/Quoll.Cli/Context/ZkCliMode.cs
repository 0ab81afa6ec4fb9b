using System.CommandLine;
using System.CommandLine.Parsing;

namespace Quoll.Cli;

/// <summary>The shell as <c>zkCli.sh</c> starts it: with the options and exit codes of Apache's shell.</summary>
internal sealed class ZkCliMode
{
    /// <summary>The first word by which <c>zkCli.sh</c> selects this mode.</summary>
    public const string Switch = "--zkcli";

    private const int CommandNotFound = 127;

    /// <summary>Apache's shell also takes these on its command line.</summary>
    private static readonly string[] OfPrompt =
        ["close", "connect", "exit", "printwatches", "quit", "redo", "removewatches", "version"];

    private static readonly string[] OfSession =
    [
        "addauth", "addWatch", "config", "create", "delete", "deleteall", "delquota", "get", "getAcl",
        "getAllChildrenNumber", "getEphemerals", "listquota", "ls", "reconfig", "set", "setAcl", "setquota", "stat",
        "sync", "whoami",
    ];

    /// <summary>The option <c>-r</c>.</summary>
    public bool AllowsReadOnly { get; private init; }

    /// <summary>The option <c>-waitforconnection</c>: a script runs only if a server answers.</summary>
    public bool WaitsForConnection { get; private init; }

    /// <summary>The line that the prompt runs instead of standard input, or null.</summary>
    public string? Line { get; private init; }

    /// <summary>True from <c>close</c> until <c>connect</c>. Meanwhile, commands do nothing.</summary>
    public bool IsClosed { get; set; }

    /// <summary>Runs the arguments of <c>zkCli.sh</c>.</summary>
    public static async Task<int> StartAsync(
        string[] words, Func<ZkCliMode, RootCommand> create, CancellationToken stop)
    {
        var (options, rest) = SplitOptions(words);
        if (rest is ["-server" or "-timeout" or "-client-configuration"])
        {
            await Console.Error.WriteLineAsync($"Error: no argument found for option {rest[0]}".AsMemory(), stop);
            return ExitCode.Refused;
        }

        var mode = new ZkCliMode
        {
            AllowsReadOnly = options.Remove("-r"),
            WaitsForConnection = options.Remove("-waitforconnection"),
            Line = rest is [var name, ..] && OfPrompt.Contains(name) ? string.Join(' ', rest) : null,
        };
        var given = options.SelectMany(option => (string[])[$"-{option.Key}", option.Value]);
        string[] line = rest switch
        {
            ["-help" or "--help" or "-h", ..] => ["--help"],
            _ when rest is [] || mode.Line is not null => [.. given, "shell"],
            _ => [.. given, .. rest],
        };
        return await mode.RunAsync(create(mode), CommandWords.InOrder(line), stop);
    }

    /// <summary>Runs one command. Those that only Quoll has keep their exit codes.</summary>
    public async Task<int> RunAsync(RootCommand root, IReadOnlyList<string> words, CancellationToken stop)
    {
        var parsed = new ParsedLine(root, words).Result;
        var command = parsed.CommandResult.Command;
        if (OfSession.Contains(command.Name))
        {
            if (IsClosed)
            {
                Console.Out.WriteLine("Not connected");
                return ExitCode.Clean;
            }

            await AllowSurplusWordsAsync(parsed);
        }

        var code = await CommandRunner.RunAsync(root, words, stop);
        if (command == root && code == ExitCode.Usage)
        {
            Console.Error.WriteLine($"Command not found: Command not found {words[0]}");
            return CommandNotFound;
        }

        var isApaches = OfSession.Concat(OfPrompt).Append("shell").Contains(command.Name);
        return isApaches && code is ExitCode.Usage or ExitCode.NoServer ? ExitCode.Refused : code;
    }

    // Apache's shell ignores words after the last argument, but no unknown option.
    private static async Task AllowSurplusWordsAsync(ParseResult parsed)
    {
        var command = parsed.CommandResult.Command;
        var hasOption = parsed.Tokens.TakeWhile(token => token.Type != TokenType.DoubleDash).Any(
            token => token is { Type: TokenType.Argument, Value: ['-', _, ..] } && !int.TryParse(token.Value, out _));
        command.TreatUnmatchedTokensAsErrors = hasOption;
        if (command.Name == "delete" && !hasOption && parsed.UnmatchedTokens.Count > 0)
        {
            await Console.Error.WriteLineAsync(
                "'delete path [version]' has been deprecated. Please use 'delete [-v version] path' instead.");
        }
    }

    private static (Dictionary<string, string> Options, string[] Command) SplitOptions(string[] words)
    {
        var options = new Dictionary<string, string> { ["-timeout"] = "30000" };
        while (true)
        {
            if (words is ["-server" or "-timeout" or "-client-configuration", var value, ..])
                (options[words[0]], words) = (value, words[2..]);
            else if (words is ["-r" or "-waitforconnection", ..])
                (options[words[0]], words) = ("", words[1..]);
            else
                break;
        }

        options["-timeout"] += "ms";
        return (options, words);
    }
}

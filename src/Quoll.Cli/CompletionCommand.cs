using System.CommandLine;

namespace Quoll.Cli;

/// <summary>
/// <c>quoll completion</c>: prints a script with which bash, zsh or fish completes this program's commands, options and paths.
/// </summary>
internal static class CompletionCommand
{
    // Clients choose the names of znodes, so no script may expand an answer. Zsh and fish quote the whole words that
    // they get. Bash inserts an answer as it is, so it gets the escaped rest of the word, and $2 is the typed part.
    private const string Bash = """
        _quoll() {
            local rest
            COMPREPLY=()
            while IFS= read -r rest; do
                COMPREPLY+=("$2$rest")
            done < <(quoll completion bash --line "${COMP_LINE:0:COMP_POINT}" 2>/dev/null)
        }
        complete -o nospace -F _quoll quoll
        """;

    private const string Zsh = """
        #compdef quoll
        _quoll() {
            local -a found
            local word=$QIPREFIX$PREFIX
            # Zsh writes some characters as $'...', which quoll does not read.
            [[ -n $QIPREFIX ]] || word=${(qq)${(Q)PREFIX}}
            found=(${(f)"$(quoll completion zsh --line "${(j: :)words[1,CURRENT-1]} $word" 2>/dev/null)"})
            if [[ $PREFIX == /* ]]; then
                compadd -S '' -a found
            else
                compadd -a found
            fi
        }
        compdef _quoll quoll
        """;

    private const string Fish = """
        complete -c quoll -f -a '(quoll completion fish --line (commandline -cp | string collect) 2>/dev/null)'
        """;

    public static Command Create(ShellContext context)
    {
        var shell = new Argument<string>("shell") { Description = "bash, zsh or fish.", HelpName = "bash|zsh|fish" };
        shell.AcceptOnlyFromAmong("bash", "zsh", "fish");
        var line = new Option<string?>("--line") { Hidden = true };
        var command = new Command(
            "completion",
            "Print a script for shell completion of commands, options and paths.\n"
            + "source <(quoll completion bash)        in ~/.bashrc (or with zsh, in ~/.zshrc)\n"
            + "quoll completion fish | source         in ~/.config/fish/config.fish")
        {
            shell, line,
        };
        command.SetAction(parsed =>
        {
            var name = parsed.GetRequiredValue(shell);
            var lines = parsed.GetValue(line) is { } typed
                ? Complete(parsed.RootCommandResult.Command, context, name, typed)
                : [name switch { "bash" => Bash, "zsh" => Zsh, _ => Fish }];
            foreach (var each in lines)
                context.Console.Line(each);
            context.Console.Flush();
        });
        return command;
    }

    private static IEnumerable<string> Complete(Command root, ShellContext context, string shell, string text)
    {
        var line = new TypedLine(text, isFish: shell == "fish");
        var found = line.Words.Count > 1 ? Completions.Of(root, context, [.. line.Words.Skip(1)]) : [];
        return shell == "bash"
            ? found.Select(word => line.RestFor(word.Text, endsWord: !word.IsPath)).OfType<string>()
            : found.Select(word => word.Text);
    }
}

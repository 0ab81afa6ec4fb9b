using System.CommandLine;
using Quoll.Protocol;

namespace Quoll.Cli;

/// <summary>The znode at which relative paths begin, and the prompt's commands <c>cd</c> and <c>pwd</c>.</summary>
internal sealed class WorkingPath
{
    /// <summary>Null before the first <c>cd</c>. Until then a relative path is a mistake, as in zkCli.</summary>
    public string? Current { get; set; }

    public string Resolve(string path) => Current is null ? path : Combine(Current, path);

    public IEnumerable<Command> Commands(ShellContext shell)
    {
        var path = ShellCommands.Path(shell);
        path.Arity = ArgumentArity.ZeroOrOne;
        yield return shell.Define("cd", "Change the current working path.\ncd /app", async invocation =>
        {
            var target = Combine("/", invocation.Parsed.GetValue(path) ?? "/");
            target = target is [_, .., '/'] ? target[..^1] : target;
            if (await (await invocation.ConnectAsync()).ExistsAsync(target, invocation.Stop) is null)
                throw new ShellException($"Node does not exist: {target}");
            Current = target;
        }, path);
        yield return shell.Define(
            "pwd", "Show the current working path, as set by cd.",
            invocation => invocation.Show(() => Current ?? "/", () => Current ?? "/"));
    }

    // An empty word and a mistyped option stay as they are, so that the command refuses them.
    private static string Combine(string from, string path) => path is "" or ['/' or '-', ..]
        ? path
        : path.Split('/').Aggregate(from, (at, name) => name switch
        {
            "." => at,
            ".." => ZnodePath.ParentOf(at),
            _ => Subtree.Join(at, name),
        });
}

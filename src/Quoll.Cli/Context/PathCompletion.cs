using System.CommandLine.Completions;
using Quoll.Client;

namespace Quoll.Cli;

/// <summary>Completes a path with the names of existing znodes.</summary>
internal static class PathCompletion
{
    /// <summary>Marks the completions that are paths.</summary>
    public const string Detail = "znode";

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(1);

    /// <summary>At the prompt, it only uses an existing connection; for a single command, it connects.</summary>
    public static IEnumerable<CompletionItem> Of(ShellContext shell, CompletionContext context)
    {
        var word = shell.WordToComplete ?? context.WordToComplete;
        if (shell.Connected is null && shell.IsInteractive)
            return [];
        if (shell.WorkingPath.Current is null && !word.StartsWith('/'))
            return word.Length == 0 ? [new CompletionItem("/", detail: Detail)] : [];

        // System.CommandLine cannot await completions, so this blocks the thread that reads the keys.
        var typed = word[..(word.LastIndexOf('/') + 1)];
        var parent = shell.WorkingPath.Resolve(typed switch { "" => ".", "/" => "/", _ => typed[..^1] });
        return ChildrenAsync(shell, context, parent).GetAwaiter().GetResult().Order(StringComparer.Ordinal)
            .Select(name => new CompletionItem(typed + name, detail: Detail));
    }

    private static async Task<string[]> ChildrenAsync(ShellContext shell, CompletionContext context, string parent)
    {
        using var timeout = new CancellationTokenSource(Timeout);
        try
        {
            var client = shell.Connected ?? await shell.ConnectAsync(context.ParseResult, timeout.Token);
            return (await client.TryGetChildrenAsync(parent, timeout.Token))?.Names ?? [];
        }
        catch (Exception e) when (e is ZooKeeperException or OperationCanceledException or ArgumentException or FormatException)
        {
            // Offer nothing; the command itself will report the error.
            return [];
        }
        finally
        {
            if (!shell.IsInteractive)
                await shell.CloseAsync();
        }
    }
}

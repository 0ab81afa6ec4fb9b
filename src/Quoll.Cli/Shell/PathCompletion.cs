using System.CommandLine.Completions;
using Quoll.Client;

namespace Quoll.Cli.Shell;

/// <summary>Completes a path with the names of existing znodes.</summary>
internal static class PathCompletion
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(1);

    /// <summary>At the prompt, it only uses an existing connection; for a single command, it connects.</summary>
    public static IEnumerable<CompletionItem> Of(ShellContext shell, CompletionContext context)
    {
        var word = context.WordToComplete;
        if ((shell.Connected is null && shell.IsInteractive) || (word.Length > 0 && word[0] != '/'))
            return [];
        if (word.Length == 0)
            return [new CompletionItem("/")];

        // System.CommandLine cannot await completions, so this blocks the thread that reads the keys.
        var parent = word[..Math.Max(1, word.LastIndexOf('/'))];
        return ChildrenAsync(shell, context, parent).GetAwaiter().GetResult().Order(StringComparer.Ordinal)
            .Select(name => new CompletionItem(Subtree.Join(parent, name)));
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

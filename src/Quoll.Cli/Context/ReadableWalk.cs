namespace Quoll.Cli;

/// <summary>Walks a subtree for a command that only shows it.</summary>
internal static class ReadableWalk
{
    /// <summary>
    /// Shows the progress. Names each znode that the session may not read, continues, and sets the exit code to 1.
    /// </summary>
    public static async IAsyncEnumerable<Visited> OfAsync(
        Invocation invocation, string root, Func<Visited, string[]>? childrenOf = null)
    {
        var (client, count) = (await invocation.ConnectAsync(), 0L);
        var walk = Subtree.WalkAsync(client, root, SubtreeParts.Refused, childrenOf, invocation.Stop);
        await foreach (var visited in walk)
        {
            yield return visited;
            invocation.Console.Progress(++count, "znodes read");
            if (!visited.IsListRefused)
                continue;
            invocation.Console.Error($"Insufficient permission : {visited.Path}");
            invocation.ExitCode = ExitCode.Refused;
        }

        if (invocation.ExitCode == ExitCode.Refused)
            invocation.Console.Error($"The result is partial. {LoginAdvice.AfterRefusal(invocation)}");
    }
}

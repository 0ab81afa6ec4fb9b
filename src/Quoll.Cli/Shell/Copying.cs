using Quoll.Tools.Subtrees;

namespace Quoll.Cli.Shell;

/// <summary>Runs the writer of subtrees for a command, and reports what it could not do.</summary>
internal static class Copying
{
    /// <param name="invocation">The command.</param>
    /// <param name="root">A path whose missing parents are created first; null for none.</param>
    /// <param name="write">Writes the znodes.</param>
    /// <param name="isAtomic">Everything is written in one transaction.</param>
    public static async Task<SubtreeWriter> RunAsync(
        Invocation invocation, string? root, Func<SubtreeWriter, Task> write, bool isAtomic = false)
    {
        var client = await invocation.ConnectAsync();
        if (root is not (null or "/"))
            await WriteCommands.CreateParentsAsync(client, root, invocation.Stop);
        var writer = await SubtreeWriter.RunAsync(client, write, invocation.Stop, isAtomic);
        foreach (var (parent, isSequence) in writer.Behind)
        {
            invocation.Console.Error(
                $"New sequential znodes below {parent} will sort before the copied ones: their numbers are too far above its counter.");
            if (isSequence)
                invocation.ExitCode = ExitCode.Refused;
        }

        return writer;
    }
}

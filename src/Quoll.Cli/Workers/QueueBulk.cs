using System.Text.Json.Nodes;
using Quoll.Client;
using Quoll.Client.Requests;
using Quoll.Recipes;
using Quoll.Recipes.Queues;
using Quoll.Recipes.Requests;
using Quoll.Server.Config;

namespace Quoll.Cli;

/// <summary><c>queue --retry</c> and <c>--drop</c>. They continue after a missing or refused item.</summary>
internal sealed class QueueBulk(Invocation invocation, ZooKeeperClient client, string path)
{
    /// <summary>The longest queue, and as many dead letters.</summary>
    private const int MaxNames = 2 * WorkQueue.LargestLimit;

    private readonly QueueRepairs _repairs = new(client, path);

    /// <summary>Returns the words, or for a single dash the lines of standard input.</summary>
    public static async Task<IReadOnlyList<string>> ReadNamesAsync(Invocation invocation, string[] words)
    {
        if (words is not ["-"] || invocation.Shell.IsInteractive)
        {
            // A mistyped option may have been meant to prevent the change.
            return Array.Find(words, word => word.StartsWith('-')) is { } wrong
                ? throw new UsageException($"'{wrong}' is no name of an item. For standard input, pass only -, "
                    + "and not at the prompt.")
                : words;
        }

        var names = new List<string>();
        while (await invocation.Console.Input.ReadLineAsync(invocation.Stop) is { } line)
        {
            if (line.Trim() is { Length: > 0 } name)
                names.Add(name);
            if (names.Count > MaxNames)
                throw new UsageException($"Standard input has more than {MaxNames} names. Nothing was changed.");
        }

        return names;
    }

    public static string DescribeRetry(string name, string newName, DateTimeOffset now)
    {
        if (newName != name)
            return $"{name} was enqueued again as {newName}";
        var due = ItemName.DueAt(name, ctime: 0);
        return due > now
            ? $"{name} stays delayed until {WorkerText.Cell(due)}"
            : $"{name} is ready for another attempt";
    }

    public async Task RetryAsync(IReadOnlyList<string> names)
    {
        // As an item of the queue at dead, a letter would only stay where it is.
        if (await QueueCommand.OwnerAsync(client, path, invocation.Stop) is { } owner)
        {
            throw new ShellException($"{path} has the dead letters of {owner}. To enqueue them again, use "
                + $"quoll queue {ShellQuote.Quote(owner)} --retry.");
        }

        await ChangeAsync(
            names, _repairs.RetryAsync, (name, newName) => DescribeRetry(name, newName, DateTimeOffset.UtcNow));
    }

    public async Task DropAsync(IReadOnlyList<string> names)
    {
        if (await ChangeAsync(names, _repairs.DropAsync, (name, _) => $"{name} was dropped") is not { } last)
            return;
        invocation.Console.Note($"To undo {(names.Count == 1 ? "this" : "the last drop")}, run on a server, without a "
            + $"chroot: quoll undelete {ShellQuote.Quote(client.Root + last)}");
    }

    /// <summary>Returns the path of the last item that was changed.</summary>
    private async Task<string?> ChangeAsync(
        IReadOnlyList<string> names, Func<string, CancellationToken, ValueTask<string?>> change,
        Func<string, string, string> describe)
    {
        string? last = null;
        var results = client.RetryUntilTimeout(invocation.Stop)
            .ReadZnodesAsync(names.Distinct(), _repairs.GuessPath, TryAsync, QueueRepairs.AtOnce);
        await foreach (var (name, result) in results)
        {
            if (result.Item is not { } item)
            {
                invocation.Console.Error(result.Refusal ?? _repairs.ExplainMissing(name));
                invocation.ExitCode = ExitCode.Refused;
                continue;
            }

            var newName = ZnodePaths.NameOf(last = item);
            invocation.Show(
                () => describe(name[(name.LastIndexOf('/') + 1)..], newName),
                () => new JsonObject { ["name"] = newName, ["path"] = item });
        }

        return last;

        async Task<(string? Item, string? Refusal)> TryAsync(string name)
        {
            try
            {
                return (await change(name, invocation.Stop), null);
            }
            catch (ZooKeeperException e) when (Errors.ToExitCode(e) == ExitCode.Refused)
            {
                return (null, $"{name}: {e.Message}");
            }
        }
    }
}

using System.CommandLine;
using System.CommandLine.Parsing;
using System.Globalization;
using System.Text.Json.Nodes;
using Quoll.Client;
using Quoll.Protocol;
using Quoll.Recipes;
using Quoll.Recipes.Queues;
using Quoll.Recipes.Requests;
using Quoll.Tools.Subtrees;

namespace Quoll.Cli;

/// <summary><c>queue --add</c>: enqueues one item, as any producer does.</summary>
internal sealed class QueueAddition
{
    private readonly Option<string?> _file = WriteCommands.DataFile();

    private readonly Option<int> _priority = ShellCommands.Number(
        "--priority", "With --add: from 0 to 999. Lower values go first.", new EnqueueOptions().Priority);

    private readonly Option<DateTimeOffset?> _notBefore = new("--not-before")
    {
        Description = "With --add: a delay such as 10m, or a time such as '2027-03-01 08:00Z'.",
        HelpName = "delay|time",
        CustomParser = ParseTime,
    };

    private readonly Option<int> _maxItems = ShellCommands.Number(
        "--max-items", "With --add: refuse the item if the queue has this many.", new WorkQueueOptions().MaxItems);

    public Option<bool> Flag { get; } = new("--add") { Description = "Enqueue the data, and print the item's name." };

    // An argument, and not the flag's value, so that it reaches the command verbatim, as the data of put does.
    public Argument<string?> Data { get; } = ShellCommands.Last<string?>(
        "data", $"With --add: the data; by default standard input. {WriteCommands.DashAdvice}");

    public Option[] Options => [_file, _priority, _notBefore, _maxItems];

    /// <summary>Refuses the options on a command line without the flag.</summary>
    public void RefuseOptions(Invocation invocation)
    {
        if (Array.Find(Options, option => invocation.Parsed.GetResult(option) is { Implicit: false }) is { } given)
            throw new UsageException($"{given.Name} needs {Flag.Name}.");
    }

    public async Task RunAsync(Invocation invocation, string path)
    {
        var (priority, most, stop) = (invocation.Get(_priority), invocation.Get(_maxItems), invocation.Stop);
        if (priority is < 0 or > ItemName.LowestPriority)
            throw new UsageException($"{_priority.Name} must be from 0 to {ItemName.LowestPriority}.");
        if (most is < 1 or > WorkQueue.LargestLimit)
            throw new UsageException($"{_maxItems.Name} must be from 1 to {WorkQueue.LargestLimit}.");
        var data = await WriteCommands.ReadRequiredAsync(invocation, Data, invocation.Get(_file), invocation.Bytes);
        var client = await invocation.ConnectAsync();
        await client.SyncAsync(path, stop);
        var isNew = await client.ExistsAsync(new QueuePaths(path).Items, stop) is null;
        if (isNew && await HasOnlySequentialUseAsync(client, path, stop))
        {
            throw new ShellException($"The item was not added, because {path} looks like a lock or a plain queue, "
                + "such as kazoo's Queue. The znodes of a work queue would stop its clients. "
                + $"Choose another path, or delete {path} if it is not in use.");
        }

        var options = new EnqueueOptions { Priority = priority, NotBefore = invocation.Get(_notBefore) };
        var item = new NewItem(data, options, NeedsName: true);
        if (!await TryAddAsync(new WorkQueue(client, path, new() { MaxItems = most }), item, stop))
        {
            throw new ShellException($"The item was not added, because {path} has at least {Plural.Of(most, "item")}. "
                + $"If the queue may be longer, raise {_maxItems.Name}.");
        }

        var name = item.Name;
        invocation.Show(
            () => name ?? "",
            () => new JsonObject { ["name"] = name, ["path"] = name is null ? null : new QueuePaths(path).Item(name) });
        if (name is null)
            invocation.Console.Note("The item was added, but the reply was lost, so its name is unknown.");
        if (isNew)
            invocation.Console.Note($"Warning: there was no queue at {path}, so it was created. Check the path.");
    }

    // EnqueueAndGetNameAsync would wait while the queue is full.
    private static async Task<bool> TryAddAsync(WorkQueue queue, NewItem item, CancellationToken stop)
    {
        try
        {
            return await new QueueProducer(queue).TryAddAsync(item, queue.Options.MaxItems, stop);
        }
        catch (ConnectionLossException) when (item.WasReplyLost)
        {
            // Only the search for the name has failed. After an error, a script would add the item again.
            return true;
        }
        catch (TransactionFailedException e) when (e.Error == ErrorCode.NodeExists)
        {
            // The producer's message explains that the sequence numbers are used up.
            throw new ShellException(e.Message);
        }
    }

    // A drained queue has no children, but has had some. Other children, such as a nested queue, rule a plain one out.
    private static async Task<bool> HasOnlySequentialUseAsync(
        ZooKeeperClient client, string path, CancellationToken stop)
    {
        try
        {
            // Only a plain queue has so many children.
            if (await client.ExistsAsync(path, stop) is { } stat && stat.NumChildren > ListLimit.Required)
                return true;
            return await client.TryGetChildrenAsync(path, stop) is { Stat.Cversion: not 0 } children
                && Array.TrueForAll(children.Names, name => ZnodeCopy.SequenceOf($"/{name}") is not null);
        }
        catch (NoAuthException)
        {
            return false;   // a producer needs no permission to list the path
        }
    }

    // 14:30 is refused, because it could be a delay or a time of day.
    private static DateTimeOffset? ParseTime(ArgumentResult result)
    {
        var (text, now) = (result.Tokens[0].Value, DateTimeOffset.UtcNow);
        if (!text.Contains(':', StringComparison.Ordinal) && Duration.Read(text, isSeconds: false) is { } delay)
            return now + delay;
        var hasDate = DateOnly.TryParseExact(
            text.Split(' ', 'T')[0], "yyyy-MM-dd", CultureInfo.InvariantCulture, DateTimeStyles.None, out _);
        var problem = "expected a delay such as 10m, or a time such as '2027-03-01 08:00Z'";
        try
        {
            if (hasDate && DateTime.TryParse(text, CultureInfo.InvariantCulture, out _))
                return new MomentText(now, TimeZoneInfo.Local).Parse(text).Time;
        }
        catch (FormatException e)
        {
            problem = e.Message;
        }

        result.AddError($"'{text}': {problem}.");
        return null;
    }
}

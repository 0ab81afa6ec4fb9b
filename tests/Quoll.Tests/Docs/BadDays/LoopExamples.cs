using Quoll.Client;
using Quoll.Recipes;

namespace Quoll.Tests.Docs.BadDays;

/// <summary>The consumer's line alone, as in a program that enqueues nothing.</summary>
public class ConsumerExample : Example
{
    protected override async Task RunAsync(ZooKeeperClient client, CancellationToken stop)
    {
        var queue = new WorkQueue(client, "/mail", new WorkQueueOptions { MaxItems = 5000 });
        await queue.RunAsync((item, token) => SendAsync(item.Data, token), stop);
    }

    // No further item comes after a lost session, so new work shows that the interrupted item is delivered again.
    protected override async Task ProvokeAsync()
    {
        if (Work.Runs > 0 && Day != BadDay.DeletedPath)
            return;
        if (Work.Runs > 0)
            Work.Finish();
        await new WorkQueue(Other, "/mail").EnqueueAsync("letter"u8.ToArray());
    }

    protected Task SendAsync(ReadOnlyMemory<byte> letter, CancellationToken token)
    {
        Assert.Equal("letter"u8, letter.Span);
        return Work.RunAsync(token);
    }
}

public sealed class QueueExample : ConsumerExample
{
    protected override async Task RunAsync(ZooKeeperClient client, CancellationToken stop)
    {
        var (data, tomorrow) = ("letter"u8.ToArray(), Clock.GetUtcNow().AddDays(1));

        var queue = new WorkQueue(client, "/mail", new WorkQueueOptions { MaxItems = 5000 });
        await queue.EnqueueAsync(data, new EnqueueOptions { Priority = 10, NotBefore = tomorrow }, stop);

        await queue.RunAsync((item, token) => SendAsync(item.Data, token), stop);
    }

    protected override Reaction On(BadDay day) =>
        day == BadDay.EarlyStart ? Reaction.Throws<RequestTimeoutException>() : base.On(day);
}

public sealed class PartitionExample : Example
{
    protected override async Task RunAsync(ZooKeeperClient client, CancellationToken stop)
    {
        var group = new PartitionGroup(client, "/accounts", partitions: 4096);
        await group.RunAsync(Environment.MachineName, (lease, token) => WorkAsync(lease, token), stop);
    }

    private Task WorkAsync(PartitionLease lease, CancellationToken token) =>
        lease.Partition == 7 ? Work.RunAsync(token) : IdleAsync(token);
}

using System.Text;
using Quoll.Client;
using Quoll.Recipes;

namespace Quoll.Tests.Docs;

public sealed class QueueSnippets : SnippetHost
{
    [Fact]
    public async Task A_double_barrier_lets_all_in_and_out_together()
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(Token);
        deadline.CancelAfter(TimeSpan.FromMinutes(2));
        var (stop, entered, slowStep) = (deadline.Token, 0, new TaskCompletionSource());
        var observer = new DoubleBarrier(Connect(), "/batch/step-7", members: 5);

        Task[] four = [.. Enumerable.Range(0, 4).Select(_ => TakePartAsync(Connect(), Task.CompletedTask))];
        while (await observer.CountAsync(stop) < 4)
            Assert.Equal(0, Volatile.Read(ref entered));
        Assert.Equal(4, await observer.CountAsync(stop));
        Assert.Equal(0, Volatile.Read(ref entered));

        // Of the members that wait to leave, at most one keeps its znode.
        var fifth = TakePartAsync(Connect(), slowStep.Task);
        while (await observer.CountAsync(stop) > 2)
            Assert.DoesNotContain(four, member => member.IsCompleted);
        Assert.InRange(await observer.CountAsync(stop), 1, 2);
        Assert.DoesNotContain(four, member => member.IsCompleted);

        slowStep.SetResult();
        await Task.WhenAll([.. four, fifth]);
        Assert.Equal(5, entered);

        async Task TakePartAsync(ZooKeeperClient client, Task step)
        {
            var barrier = new DoubleBarrier(client, "/batch/step-7", members: 5);
            await using BarrierTicket ticket = await barrier.EnterAsync(stop);
            using var lostOrStop = CancellationTokenSource.CreateLinkedTokenSource(ticket.Lost, stop);
            await ComputeAsync(lostOrStop.Token);
            await ticket.LeaveAsync(stop);                        // returns when all five have finished

            Task ComputeAsync(CancellationToken lost)
            {
                Interlocked.Increment(ref entered);
                return step.WaitAsync(lost);
            }
        }
    }

    [Fact]
    public async Task A_gathering_queue_starts_when_it_is_full()
    {
        var stop = Token;
        var ranks = await Task.WhenAll(Enumerable.Range(0, 10).Select(i => TakePartAsync(Connect(), $"member {i}")));
        Assert.Equal(Enumerable.Range(0, 10), ranks.Order());

        async Task<int> TakePartAsync(ZooKeeperClient client, string name)
        {
            var queue = new GatheringQueue(client, "/queue", size: 10);
            await using GatheringTicket ticket = await queue.JoinAsync(Encoding.UTF8.GetBytes(name), stop);
            int rank = ticket.Position;                           // 0 to 9, the same for all
            var names = await ticket.GetMembersAsync(stop);

            Assert.Equal(10, names.Count);
            return rank;
        }
    }

    [Fact]
    public async Task Items_of_a_queue_are_processed_and_removed()
    {
        var client = Connect();
        var sent = new List<string>();
        await new WorkQueue(client, "/mail").EnqueueAsync("another"u8.ToArray(), cancellationToken: Token);
        await UntilCalledAsync(async (called, stop) =>
        {
            var (data, tomorrow) = ("letter"u8.ToArray(), default(DateTimeOffset?));
            Task SendAsync(ReadOnlyMemory<byte> letter, CancellationToken token)
            {
                token.ThrowIfCancellationRequested();
                sent.Add(Encoding.UTF8.GetString(letter.Span));
                if (sent.Count == 2)
                    called();
                return Task.CompletedTask;
            }

            var queue = new WorkQueue(client, "/mail", new WorkQueueOptions { MaxItems = 5000 });
            await queue.EnqueueAsync(data, new EnqueueOptions { Priority = 10, NotBefore = tomorrow }, stop);

            await queue.RunAsync((item, token) => SendAsync(item.Data, token), stop);
        });
        Assert.Equal(["another", "letter"], sent.Order());
    }

    [Fact]
    public async Task Counters_and_shared_values_are_updated_and_observed()
    {
        var client = Connect();
        await UntilCalledAsync(async (called, stop) =>
        {
            var initial = "1"u8.ToArray();
            byte[] Raise(ReadOnlyMemory<byte> limits) => [.. limits.Span, (byte)'0'];

            long orders = await new DistributedCounter(client, "/orders/count").AddAsync(1, stop);
            var config = new SharedValue(client, "/config/limits", initial);
            await config.UpdateAsync(data => Raise(data), stop);
            await foreach (Znode value in config.ObserveAsync(stop))
                Apply(value.Data);

            void Apply(ReadOnlyMemory<byte> limits)
            {
                Assert.Equal(1, orders);
                Assert.Equal("10", Encoding.UTF8.GetString(limits.Span));
                called();
            }
        });
    }
}

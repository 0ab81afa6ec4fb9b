using System.Collections.Concurrent;
using Quoll.Client;
using Quoll.Recipes;

namespace Quoll.Tests.Recipes;

/// <summary>These tests run alone, because the event of an unobserved task exception belongs to the process.</summary>
[CollectionDefinition(nameof(AbandonedTaskTests), DisableParallelization = true)]
[Collection(nameof(AbandonedTaskTests))]
public sealed class AbandonedTaskTests : LoopScene
{
    private const double OneWay = 0.1;
    private const int Moments = 24;
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(1);

    [Theory]
    [InlineData("lock")]
    [InlineData("semaphore")]
    [InlineData("barrier")]
    [InlineData("value")]
    [InlineData("queue")]
    [InlineData("partitions")]
    public async Task A_recipe_that_is_interrupted_at_any_moment_leaves_no_unobserved_task_exception(string recipe)
    {
        var unobserved = new ConcurrentQueue<Exception>();
        Collect();
        TaskScheduler.UnobservedTaskException += Note;
        try
        {
            for (var moment = 0; moment < Moments; moment++)
            {
                await InterruptAsync(recipe, moment, cancels: true);
                await InterruptAsync(recipe, moment, cancels: false);
            }

            Collect();
        }
        finally
        {
            TaskScheduler.UnobservedTaskException -= Note;
        }

        Assert.All(unobserved, error =>
            Assert.False($"{error}".Contains("Quoll.Recipes.", StringComparison.Ordinal), $"{error}"));

        void Note(object? sender, UnobservedTaskExceptionEventArgs failed) => unobserved.Enqueue(failed.Exception);
    }

    private static void Collect()
    {
        GC.Collect();
        GC.WaitForPendingFinalizers();
    }

    private Task UseAsync(string recipe, ZooKeeperClient client, string path, int user, CancellationToken stop)
    {
        var (queue, group) = (new WorkQueue(client, path), new PartitionGroup(client, path, 8));
        return recipe switch
        {
            "lock" => HoldAsync(new DistributedLock(client, path).AcquireAsync(stop)),
            "semaphore" => HoldAsync(new DistributedSemaphore(client, path, 2).AcquireAsync(stop)),
            "barrier" => HoldAsync(new DoubleBarrier(client, path, 5).EnterAsync(stop)),
            "value" => new SharedValue(client, path).TrySetAsync(default, 0, stop).AsTask(),
            "queue" when user < 3 => queue.EnqueueAsync(default, cancellationToken: stop).AsTask(),
            "queue" => queue.RunAsync((_, _) => Task.CompletedTask, stop),
            _ => group.RunAsync($"{user}", (_, token) => TakeAsync(100_000, token), stop),
        };
    }

    private static async Task HoldAsync<T>(ValueTask<T> acquiring)
        where T : IAsyncDisposable =>
        await (await acquiring.ConfigureAwait(false)).DisposeAsync().ConfigureAwait(false);

    // The requests that are under way fail, and the client ends before it can repeat them.
    private async Task InterruptAsync(string recipe, int moment, bool cancels)
    {
        using var stop = new CancellationTokenSource();
        var client = Zk.CreateClient(options => options with { LoggerFactory = Client.Options.LoggerFactory });
        Pass(0);
        Zk.Faults.DelayClients(TimeSpan.FromSeconds(OneWay));
        var path = $"/{moment}-{cancels}";
        var users = Task.WhenAll(
            Enumerable.Range(0, 5).Select(user => UseAsync(recipe, client, path, user, stop.Token)));
        Pass((moment + 0.25) * 2 * OneWay);

        if (cancels)
            stop.Cancel();
        Zk.Faults.BreakClients(Zk.Servers[0]);
        var ending = Task.WhenAll(client.DisposeAsync().AsTask(), users);
        Zk.Faults.DelayClients(TimeSpan.Zero);
        Pass(10);

        Assert.IsNotType<TimeoutException>(await Record.ExceptionAsync(() => ending.WaitAsync(Patience)));
    }
}

using System.Globalization;
using System.Text;
using Quoll.Client;
using Quoll.Recipes;

namespace Quoll.Samples.Queues;

/// <summary>The producers and consumers of the work queue.</summary>
internal static class Work
{
    public static async Task ProduceAsync(SampleRun run)
    {
        var (name, count) = (run.Arguments[0], int.Parse(run.Arguments[1], CultureInfo.InvariantCulture));
        await using var client = await run.ConnectAsync();
        var queue = NewQueue(client, name);
        for (var number = 1; number <= count; number++)
        {
            // Waits while the queue is full.
            var item = $"{name}-{number:000}";
            await queue.EnqueueAsync(Encoding.UTF8.GetBytes(item), cancellationToken: run.Stop);
            Console.WriteLine($"{item} was added");
        }

        Console.WriteLine($"{name} has added all of its {count} items");
    }

    public static async Task ConsumeAsync(SampleRun run)
    {
        var (name, seconds) = (run.Arguments[0], double.Parse(run.Arguments[1], CultureInfo.InvariantCulture));
        await using var client = await run.ConnectAsync();
        await NewQueue(client, name).RunAsync(WorkAsync, run.Stop);

        // The queue completes the item when this function returns, unless the token has fired.
        async Task WorkAsync(WorkItem item, CancellationToken token)
        {
            var what = Encoding.UTF8.GetString(item.Data.Span);
            Console.WriteLine($"{name} takes {what}");
            await Task.Delay(TimeSpan.FromSeconds(seconds), token)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            Console.WriteLine(token.IsCancellationRequested
                ? $"{name} has lost {what}: another consumer gets it"
                : $"{name} has processed {what}");
        }
    }

    private static WorkQueue NewQueue(ZooKeeperClient client, string name) =>
        new(client, "/work", new WorkQueueOptions { MaxItems = 30, Identity = name });
}

using Quoll.Client;
using Quoll.Protocol;
using Quoll.Recipes.Queueing;

namespace Quoll.Recipes.Queues;

/// <summary>The znodes of a queue.</summary>
internal sealed record QueuePaths(string Root)
{
    /// <summary>The parent of the items.</summary>
    public string Items { get; } = $"{Root}/entries";

    /// <summary>The parent of the claims: ephemeral znodes with the names of the items that consumers are working on.</summary>
    public string Taken { get; } = $"{Root}/taken";

    /// <summary>The queue of consumers that found no item.</summary>
    public string Takers { get; } = $"{Root}/takers";

    /// <summary>The queue of producers that wait because the work queue is full.</summary>
    public string Senders { get; } = $"{Root}/senders";

    public async ValueTask CreateAsync(ZooKeeperClient client, CancellationToken cancellation)
    {
        await client.CreatePathAsync(Root, CreateMode.Persistent, cancellation).ConfigureAwait(false);
        foreach (var path in (string[])[Items, Taken])
        {
            await client.RepeatAsync(token => client.TryCreateAsync(path, default, CreateMode.Persistent, token), cancellation)
                .ConfigureAwait(false);
        }
    }
}

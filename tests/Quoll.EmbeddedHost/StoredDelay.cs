using System.Text;
using Quoll.Client;
using Quoll.Recipes;

namespace Quoll.EmbeddedHost;

/// <summary>The consumer with which stored.sh writes and checks the delay of an item.</summary>
internal static class StoredDelay
{
    private static readonly TimeSpan FiftyYears = TimeSpan.FromDays(50 * 365);

    /// <summary>Prints each item of <c>/queue</c>, and delays it. Runs until it is killed.</summary>
    public static async Task RunAsync()
    {
        await using var client = await ZooKeeperClient.ConnectAsync(
            new ZooKeeperClientOptions { ConnectionString = "127.0.0.1:2181" });
        await new WorkQueue(client, "/queue").RunAsync((item, _) =>
        {
            Console.WriteLine(Encoding.UTF8.GetString(item.Data.Span));
            throw new RetryLaterException(FiftyYears);
        });
    }
}

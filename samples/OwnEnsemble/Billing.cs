using System.Globalization;
using Quoll.Client;
using Quoll.Extensions;
using Quoll.Recipes;

namespace OwnEnsemble;

/// <summary>The job that only one copy may run: it numbers invoices.</summary>
internal sealed class Billing(ZooKeeperClient client) : ILeaderService
{
    public async Task ExecuteAsync(LockHandle leadership, CancellationToken cancellationToken)
    {
        var last = await client.TryGetAsync("/invoice", cancellationToken);
        var number = int.Parse(last?.Text ?? "0", CultureInfo.InvariantCulture);
        using var timer = new PeriodicTimer(TimeSpan.FromSeconds(1));
        do
        {
            // The server rejects this write if another copy has become the leader.
            await leadership.Fenced.PutAsync("/invoice", $"{++number}", cancellationToken: cancellationToken);
            Console.WriteLine($"invoice {number}");
        }
        while (await timer.WaitForNextTickAsync(cancellationToken));
    }
}

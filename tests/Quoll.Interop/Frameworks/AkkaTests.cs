namespace Quoll.Interop.Frameworks;

/// <summary>A real cluster of Akka.NET, with a process for each node.</summary>
public sealed class AkkaTests() : RunningSamples(ShortSessions)
{
    private const string Runs = "The singleton runs here.";

    [Fact]
    public async Task Nodes_find_each_other_and_the_singleton_follows_its_lease_while_a_server_is_killed()
    {
        var oldest = Start("AkkaCluster", Ensemble.Addresses);
        await oldest.ExpectAsync(Runs);
        var next = Start("AkkaCluster", Ensemble.Addresses);
        await next.ExpectAsync(line => line.Contains("Welcome from", StringComparison.Ordinal));
        await UntilAsync("both are members", async () => await Client.ExistsAsync("/services/shop") is { NumChildren: 2 });
        var holder = await HolderAsync();

        await KillLeaderAsync();
        Assert.Equal(holder, await HolderAsync());

        await Client.DeleteAsync(holder);
        await oldest.ExpectAsync("The singleton has stopped.");
        await oldest.ExpectAsync(Runs);

        await oldest.FinishAsync();
        await next.ExpectAsync(Runs);

        // The only registration is that of a dead node.
        next.Kill();
        await Start("AkkaCluster", Ensemble.Addresses).ExpectAsync(Runs);
    }

    private async Task<string> HolderAsync()
    {
        await Client.SyncAsync();
        var lease = $"/leases/{Assert.Single((await Client.GetChildrenAsync("/leases")).Names)}";
        return $"{lease}/{Assert.Single((await Client.GetChildrenAsync(lease)).Names)}";
    }
}

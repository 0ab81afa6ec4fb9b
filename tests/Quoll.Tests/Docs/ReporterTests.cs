namespace Quoll.Tests.Docs;

#pragma warning disable IDE0065 // docs/program/leader.md shows the rest of this file, including its imports.
using Microsoft.Extensions.Hosting;
using Quoll.Client;
using Quoll.Recipes;
using Quoll.Testing;

public sealed class ReporterTests
{
    [Fact]
    public async Task The_standby_takes_over_when_the_leader_fails_or_stops()
    {
        await using var zk = await TestEnsemble.StartAsync(new TestEnsembleOptions { ListenOnLoopback = true });
        await using var client = zk.CreateClient();
        var election = new LeaderElection(client, "/leaders/reporter");
        async Task<bool> ReportIsBy(string name) => (await client.TryGetAsync("/report"))?.Text == name;

        // The first instance leads, and the second one waits.
        using var first = await StartInstanceAsync(zk, "first");
        await WaitUntilAsync(client, () => ReportIsBy("first"));
        using var second = await StartInstanceAsync(zk, "second");
        await WaitUntilAsync(client, async () => (await election.GetCandidatesAsync()).Count == 2);
        Assert.True(await ReportIsBy("first"));

        // The leader's session expires, as it would during a long network outage.
        var leader = await election.GetLeaderAsync();
        await zk.ExpireSessionAsync(leader!.SessionId);
        await WaitUntilAsync(client, () => ReportIsBy("second"));

        // The first instance rejoins the election, and leads again when the second one shuts down.
        await second.StopAsync();
        await WaitUntilAsync(client, () => ReportIsBy("first"));
        await first.StopAsync();
    }

    private static async Task<IHost> StartInstanceAsync(TestEnsemble zk, string name)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Configuration["ZooKeeper:ConnectionString"] = zk.LoopbackConnectionString;
        builder.Configuration["Name"] = name;
        var host = ReportsHost.Build(builder);
        await host.StartAsync();
        return host;
    }

    // Checks the condition now, and again whenever a znode changes. Throws after 30 seconds.
    private static async Task WaitUntilAsync(ZooKeeperClient client, Func<Task<bool>> condition)
    {
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(30));
        await using var changes = await client.WatchAsync("/", WatchMode.PersistentRecursive, timeout.Token);
        await foreach (var _ in changes.WithCancellation(timeout.Token))
        {
            if (await condition())
                return;
        }

        Assert.Fail("The watch ended before the condition was met.");
    }
}

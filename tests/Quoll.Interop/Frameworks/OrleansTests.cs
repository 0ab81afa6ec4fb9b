using System.Text.Json.Nodes;
using Quoll.Interop.Clients;

namespace Quoll.Interop.Frameworks;

/// <summary>Real silos and clients of Orleans, each in its own process.</summary>
public sealed class OrleansTests : RunningSamples
{
    [Fact]
    public async Task Silos_join_die_restart_and_are_cut_off_while_a_server_is_killed()
    {
        var (first, second) = (LoopbackPorts.Free(), LoopbackPorts.Free());
        var leader = await Ensemble.LeaderAsync();
        await using var wire = new RelaySet();
        var wired = wire.To(Ensemble.Servers.First(server => server != leader).Address);
        var staying = StartSilo(first, Ensemble.Addresses);
        var killed = StartSilo(second, Ensemble.Addresses);
        await UntilRowsAsync(first, "Active");
        await UntilRowsAsync(second, "Active");

        leader.Kill();
        killed.Kill();
        await UntilRowsAsync(second, "Dead");
        var restarted = StartSilo(second, wired);
        await UntilRowsAsync(second, "Dead", "Active");

        // A silo that reaches no ZooKeeper server still serves.
        wire.Cut();
        var said = await Start("OrleansCluster").FinishAsync();
        Assert.Contains($"Grains run at the ports {Math.Min(first, second)}, {Math.Max(first, second)}.", said);
        wire.Mend();

        // A silo that nobody reaches is declared dead, and ends when it learns that.
        restarted.Suspend();
        await UntilRowsAsync(second, "Dead", "Dead");
        restarted.Resume();
        Assert.NotEqual(0, await restarted.EndAsync());

        await UntilRowsAsync(first, "Active");
        staying.Terminate();
        await staying.FinishAsync();
        await UntilRowsAsync(first, "Dead");
    }

    private ClientProgram StartSilo(int port, string servers) => Start(
        "OrleansCluster", $"--port={port}", $"--gateway={LoopbackPorts.Free()}", $"--ConnectionStrings:zookeeper={servers}",
        "--Orleans:ClusterMembership:ProbeTimeout=00:00:03", "--Orleans:ClusterMembership:TableRefreshTimeout=00:00:02");

    // A port has one row for each start of a silo.
    private Task UntilRowsAsync(int port, params string[] expected) => UntilAsync($"{port} is {string.Join(", ", expected)}", async () =>
    {
        var rows = ((await Client.TryGetChildrenAsync("/default"))?.Names ?? [])
            .Where(name => name.StartsWith($"127.0.0.1:{port}@", StringComparison.Ordinal)).Order(StringComparer.Ordinal);
        var znodes = await Task.WhenAll(rows.Select(name => Client.GetAsync($"/default/{name}").AsTask()));
        return znodes.Select(znode => (string?)JsonNode.Parse(znode.Data)!["Status"]).SequenceEqual(expected);
    });
}

using System.Text.RegularExpressions;
using Quoll.Interop.Servers;

namespace Quoll.Interop.Ensembles;

/// <summary>Servers that get their address late, or a new one.</summary>
[Trait("server", "Quoll")]
public sealed class AddressTests
{
    [Fact]
    public async Task A_server_that_starts_before_it_has_its_address_reports_that_and_joins_later()
    {
        using var lan = Lan.Create(3);
        await using var ensemble = await EnsembleRun.StartAsync(
            EnsemblePlan.Of(3, "electionPortBindRetry=0") with { Lan = lan });
        await ensemble.ExplainAsync(async () =>
        {
            var late = ensemble.Servers[0];
            late.Kill();
            lan.TakeAddress(1);

            late.Begin();
            await late.UntilSaidAsync("retrying in 1 s (electionPortBindRetry)");
            Assert.Matches($@"{Regex.Escape($"{late.Place.Address}")}:\d+: .*; retrying in", late.Output);

            lan.GiveAddress(1);
            await ensemble.AgreeAsync();
        });
    }

    [Fact]
    public async Task A_machine_that_replaces_another_at_a_new_address_joins()
    {
        await using var ensemble = await EnsembleRun.StartAsync(EnsemblePlan.Of(3));
        await ensemble.ExplainAsync(async () =>
        {
            ensemble.Servers[0].Kill();
            await using var next = ensemble.CreateDouble(1);
            next.Begin();
            await next.UntilServingAsync();
        });
    }

    [Fact]
    public async Task A_server_whose_own_name_is_a_loopback_address_can_be_reached()
    {
        using var lan = Lan.Create(3);
        await using var ensemble = await EnsembleRun.StartAsync(EnsemblePlan.Of(3) with { Lan = lan });
        await ensemble.ExplainAsync(async () =>
        {
            // Debian assigns this address to the machine's own name.
            var server = ensemble.Servers[2];
            server.Kill();
            var config = await File.ReadAllTextAsync(server.ConfigFile, TestContext.Current.CancellationToken);
            config = config.Replace($"server.3={server.Place.Address}", "server.3=127.0.1.1", StringComparison.Ordinal);
            await File.WriteAllTextAsync(server.ConfigFile, config, TestContext.Current.CancellationToken);

            server.Begin();
            await server.UntilSaidAsync("resolves to the loopback address 127.0.1.1");
            await ensemble.AgreeAsync();
        });
    }

    [Fact]
    public async Task The_others_replace_a_leader_whose_port_is_closed()
    {
        using var lan = Lan.Create(3);
        await using var ensemble = await EnsembleRun.StartAsync(EnsemblePlan.Quick(3) with { Lan = lan, Leader = 3 });
        await ensemble.ExplainAsync(async () =>
        {
            var closed = ensemble.Servers[2];
            await ensemble.MakeLeadAsync(closed);
            lan.ClosePort(3, ensemble.QuorumPort(closed).Port);

            // The old leader can still follow.
            await Deadline.UntilAsync(
                TimeSpan.FromSeconds(60), "another leads", async () => (await closed.AskAsync("srvr")).Contains("Mode: follower"),
                () => ensemble.Output);
            await ensemble.AgreeAsync();
        });
    }

    [Fact]
    public async Task Connections_that_a_firewall_has_forgotten_do_not_prevent_an_election()
    {
        using var lan = Lan.Create(3);
        await using var ensemble = await EnsembleRun.StartAsync(EnsemblePlan.Quick(3, "cnxTimeout=1000") with { Lan = lan });
        await ensemble.ExplainAsync(async () =>
        {
            int[] ports = [.. ensemble.Servers.Select(server => ensemble.ElectionPort(server).Port)];
            for (var number = 1; number <= 3; number++)
                lan.ForgetConnections(number, ports);

            (await ensemble.LeaderAsync()).Kill();
            await ensemble.AgreeAsync();
        });
    }
}

using System.Diagnostics;
using System.Globalization;
using Quoll.Interop.Shell;

namespace Quoll.Interop.Ensembles;

/// <summary>A random sequence of faults, drawn from a seed, while clients move between the servers.</summary>
[Trait("server", "Quoll")]
public sealed class RandomFaultTests
{
    private const string RoundsVariable = "QUOLL_FAULT_ROUNDS";
    private const string SeedVariable = "QUOLL_FAULT_SEED";
    private const string ServersVariable = "QUOLL_FAULT_SERVERS";
    private const int DefaultRounds = 2;
    private const int Clients = 6;

    [Fact]
    public async Task Random_faults_neither_lose_nor_reorder_acknowledged_writes()
    {
        var (rounds, seed, servers) = (Number(RoundsVariable, DefaultRounds), Number(SeedVariable, 1), Number(ServersVariable, 3));
        var random = new Random(seed);
        var faults = new SortedDictionary<string, int>(StringComparer.Ordinal);
        var clock = Stopwatch.StartNew();
        using var lan = Lan.Create(servers);
        await using var ensemble = await EnsembleRun.StartAsync(EnsemblePlan.Quick(servers) with { Lan = lan });
        await ensemble.ExplainAsync(async () =>
        {
            await using var load = await RoamingLoad.BeginAsync(ensemble, Clients, seed);
            for (var round = 0; round < rounds; round++)
            {
                await load.UntilAcknowledgedAsync(random.Next(1, 500));
                var fault = await FaultAsync(ensemble, lan, random);
                faults[fault.Name] = faults.GetValueOrDefault(fault.Name) + 1;
                await fault.Begin();
                await load.UntilAcknowledgedAsync(random.Next(1, 1000));
                fault.End();
                await ensemble.AgreeAsync();
            }

            await load.FinishAsync();
            TestContext.Current.TestOutputHelper?.WriteLine(
                $"{servers} servers, seed {seed}, {rounds} faults in {clock.Elapsed.TotalSeconds:0} s: "
                + string.Join(", ", faults.Select(fault => $"{fault.Value} {fault.Key}")));
        });
    }

    private static async Task<Fault> FaultAsync(EnsembleRun ensemble, Lan lan, Random random)
    {
        var leader = await ensemble.LeaderAsync();
        var hitsLeader = random.Next(2) == 0;
        var followers = ensemble.Servers.Where(server => server != leader).ToList();
        var victim = hitsLeader ? leader : followers[random.Next(followers.Count)];
        var number = ensemble.NumberOf(victim);
        var other = ensemble.NumberOf(hitsLeader ? followers[random.Next(followers.Count)] : leader);
        var of = hitsLeader ? "leader" : "follower";
        var next = $"{random.Next(ensemble.Servers.Count) + 1}";
        return random.Next(9) switch
        {
            0 => new Fault($"kills of a {of}", victim.Kill, victim.Begin),
            1 => new Fault($"stops of a {of}", victim.Suspend, victim.Resume),
            2 => new Fault($"isolations of a {of}", () => lan.Split(number), () => lan.Heal(number)),
            3 => new Fault($"cables of a {of} pulled", () => lan.Unplug(number), () => lan.Plug(number)),
            4 => new Fault($"ways from a {of} cut", () => lan.CutWay(number, other), () => lan.HealWay(number, other)),
            5 or 6 => new Fault(
                $"orderly stops of a {of}", async () => Assert.Equal(0, await victim.StopAsync()), victim.Begin),
            7 => new Fault("handovers", () => HandOverAsync(ensemble, next), () => { }),
            _ => new Fault("kills of all", () => KillAll(ensemble), () => { }),
        };
    }

    // A server that has just returned may not be in sync yet, and is refused.
    private static async Task HandOverAsync(EnsembleRun ensemble, string next) =>
        await new QuollShell(ensemble.Addresses).RunAsync(["leader", next, .. Servers.ServerGroup.Super]);

    private static void KillAll(EnsembleRun ensemble)
    {
        foreach (var server in ensemble.Servers)
            server.Kill();
        foreach (var server in ensemble.Servers)
            server.Begin();
    }

    private static int Number(string variable, int byDefault) =>
        int.TryParse(Environment.GetEnvironmentVariable(variable), CultureInfo.InvariantCulture, out var number) ? number : byDefault;

    private sealed record Fault(string Name, Func<Task> Begin, Action End)
    {
        public Fault(string name, Action begin, Action end)
            : this(name, () => Task.Run(begin), end)
        {
        }
    }
}

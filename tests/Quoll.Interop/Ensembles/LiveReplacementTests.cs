using System.Diagnostics;
using System.Globalization;
using Quoll.Client;
using Quoll.Interop.Clients;
using Quoll.Interop.Recipes;
using Quoll.Interop.Servers;
using Quoll.Interop.Shell;
using Quoll.Recipes;
using static Quoll.Interop.Recipes.Faults;

namespace Quoll.Interop.Ensembles;

/// <summary>
/// All servers of an ensemble are replaced under load, one at a time, as <c>quoll replace</c> tells the operator. Each server has its own
/// address. Clients of four kinds write, hold locks and watch, and lose nothing.
/// </summary>
public sealed class LiveReplacementTests
{
    private const string Bell = "/bell";

    // Set this to a number of minutes to replace the servers again and again.
    private static readonly TimeSpan Length = TimeSpan.FromMinutes(double.Parse(
        Environment.GetEnvironmentVariable("QUOLL_REPLACEMENT_MINUTES") ?? "0", CultureInfo.InvariantCulture));

    [Fact]
    public async Task Apaches_servers_become_Quolls_and_the_reverse_and_no_client_loses_a_session_a_lock_a_write_or_an_event()
    {
        using var lan = Lan.Create(3);
        await using var ensemble = await EnsembleRun.StartAsync(
            new EnsemblePlan(ServerKind.Apache, ServerKind.Apache, ServerKind.Apache)
            {
                Lan = lan,
                Timing = Timeouts.Shipped,
            });
        await ensemble.ExplainAsync(async () =>
        {
            await using var client = await ZooKeeperClient.ConnectAsync(new ZooKeeperClientOptions
            {
                ConnectionString = ensemble.Addresses,
                SessionTimeout = TimeSpan.FromSeconds(10),
            });
            await client.CreateAsync(Bell, "0");
            var held = await new DistributedLock(client, "/quolls-lock").AcquireAsync();
            await using var bell = new ZnodeCache(client, Bell);
            using var writer = ClientLoad.Counting(client);
            using var kazoo = ClientProgram.Python("kazoo_through_all.py", ensemble.Addresses);
            using var curator = CuratorProgram.Start("CuratorThroughAll.java", ensemble.Addresses);
            await using var load = await RoamingLoad.BeginAsync(ensemble, clients: 2);
            var started = Stopwatch.GetTimestamp();
            do
            {
                foreach (var kind in new[] { ServerKind.Quoll, ServerKind.Apache })
                    await ReplaceAllAsync(ensemble, kind, () => RingAsync(client, bell, kazoo, curator));
            }
            while (Stopwatch.GetElapsedTime(started) < Length);

            foreach (var program in new[] { kazoo, curator })
                TestContext.Current.TestOutputHelper?.WriteLine((await program.FinishAsync())[^1]);
            TestContext.Current.TestOutputHelper?.WriteLine(await writer.FinishAsync());
            Assert.False(held.Lost.IsCancellationRequested, "the lock was lost");
            Assert.Equal(held.Session, client.Session);
            await load.FinishAsync();
        });
    }

    private static async Task ReplaceAllAsync(EnsembleRun ensemble, ServerKind kind, Func<Task> ring)
    {
        var program = kind == ServerKind.Apache ? "Apache ZooKeeper" : "Quoll";
        await ring();
        using var guide = new QuollShell(ensemble.Addresses).Start("replace", "--to", $"{kind}".ToLowerInvariant());
        for (var place = 1; place <= 3; place++)
        {
            var told = await guide.ExpectAsync(line => line.StartsWith($"{place} of 3: stop ", StringComparison.Ordinal));
            var server = ensemble.Servers.Single(server => told.Contains(server.Address, StringComparison.Ordinal));
            Assert.NotEqual(kind, server.Kind);
            await HandOverAsync(server, kind);
            await guide.ExpectAsync($"{server.Address} now runs {program}. All servers are in sync.");
            await ring();
        }

        await guide.FinishAsync();
        Assert.Equal($"All 3 servers run {program}.", guide.Said[^1]);
    }

    // An Apache server can leave a transaction out of its log (probably ZOOKEEPER-4785). Quoll refuses such a log.
    private static async Task HandOverAsync(ServerProcess server, ServerKind kind)
    {
        try
        {
            await server.HandOverToAsync(kind);
        }
        catch (InvalidOperationException e) when (e.Message.Contains("the log between them is missing", StringComparison.Ordinal))
        {
            server.Kill();
            Directory.Delete(server.VersionDirectory, recursive: true);
            await server.StartAsync();
        }
    }

    // Each client watches the bell, and says what it has read after an event.
    private static async Task RingAsync(ZooKeeperClient client, ZnodeCache bell, params ClientProgram[] others)
    {
        var sound = $"{(await client.GetAsync(Bell)).Stat.Version + 1}";
        await client.SetAsync(Bell, sound);
        await UntilAsync("the event has come", () => bell.Current is { } there && Text(there.Data) == sound);
        foreach (var other in others)
            await other.ExpectAsync($"heard {sound}");
    }
}

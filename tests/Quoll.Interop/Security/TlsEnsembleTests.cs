using System.Net;
using Quoll.Client;
using Quoll.Interop.Ensembles;
using Quoll.Interop.Servers;
using Quoll.Interop.Shell;
using Quoll.Protocol;

namespace Quoll.Interop.Security;

/// <summary>Servers that connect to each other with TLS.</summary>
public sealed class TlsEnsembleTests : IDisposable
{
    private readonly TestAuthority _authority = new();

    public void Dispose() => _authority.Dispose();

    [Fact]
    public async Task Servers_of_both_kinds_follow_each_other_over_TLS()
    {
        await using var ensemble = await EnsembleRun.StartAsync(new EnsemblePlan(ServerKind.Quoll, ServerKind.Quoll, ServerKind.Apache)
        {
            Settings = [.. Settings("127.0.0.1"), "sslQuorum=true"],
            Leader = 3,
            Timing = Timeouts.Failover,
        });
        await ensemble.ExplainAsync(async () =>
        {
            await ensemble.MakeLeadAsync(ensemble.Servers[2]);
            await using var load = await RoamingLoad.BeginAsync(ensemble, clients: 2);
            await load.UntilAcknowledgedAsync(100);
            ensemble.Servers[2].Kill();
            await ensemble.AgreeAsync();
            ensemble.Servers[2].Begin();
            await ensemble.AgreeAsync();
            Assert.Equal(ServerKind.Quoll, (await ensemble.LeaderAsync()).Kind);
            await load.UntilAcknowledgedAsync(100);
            await load.FinishAsync();
            await ensemble.AssertAllTheSameAsync();
        });
    }

    // Java changes its key after 2^37 bytes by default, which the link of a busy server reaches.
    [Theory]
    [InlineData(2)]
    [InlineData(3)]
    public async Task Links_with_Apache_carry_large_values_while_Java_changes_its_keys(int leader)
    {
        var stop = TestContext.Current.CancellationToken;
        using var files = new TempDirectory();
        var limits = files.File("java.security");
        await File.WriteAllTextAsync(limits, "jdk.tls.keyLimits=AES/GCM/NoPadding KeyUpdate 2^20", stop);
        var java = new Dictionary<string, string>
        {
            ["JAVA_TOOL_OPTIONS"] = $"-Djava.security.properties={limits} -Djavax.net.debug=ssl:handshake",
        };
        var plan = new EnsemblePlan(ServerKind.Quoll, ServerKind.Quoll, ServerKind.Apache)
        {
            Settings =
            [
                .. Settings("127.0.0.1"), "sslQuorum=true", "ssl.quorum.protocol=TLSv1.3",
                "ssl.quorum.enabledProtocols=TLSv1.3", "ssl.quorum.ciphersuites=TLS_AES_128_GCM_SHA256",
            ],
            Environment = number => number == 3 ? java : null,
            Leader = leader,
        };
        await using var ensemble = await EnsembleRun.StartAsync(plan);
        await ensemble.ExplainAsync(async () =>
        {
            await ensemble.MakeLeadAsync(ensemble.Servers[leader - 1]);
            var value = new byte[300_000];
            new Random(leader).NextBytes(value);

            // A broken link would fail a write, because these clients do not repeat any.
            foreach (var server in ensemble.Servers)
            {
                // Java changes its keys for each record until the answer comes, so its server can fall far behind.
                var patience = TimeSpan.FromMinutes(2);
                await using var client = new ZooKeeperClient(new ZooKeeperClientOptions
                {
                    ConnectionString = server.Address,
                    SessionTimeout = patience,
                    ConnectTimeout = patience,
                    RequestTimeout = patience,
                });
                for (var i = 0; i < 8; i++)
                    await client.CreateAsync($"/value-{server.Port}-{i}", value, CreateMode.Persistent, stop);
            }

            await ensemble.AssertAllTheSameAsync();
            Assert.Contains("Consuming KeyUpdate", ensemble.Servers[2].WholeOutput, StringComparison.Ordinal);
        });
    }

    [Fact]
    [Keys("portUnification")]
    public async Task An_ensemble_moves_from_plain_to_TLS_while_clients_write()
    {
        await using var ensemble = await EnsembleRun.StartAsync(EnsemblePlan.Failover(3, Settings("127.0.0.1")));
        await ensemble.ExplainAsync(async () =>
        {
            await using var load = await RoamingLoad.BeginAsync(ensemble, clients: 2);
            foreach (var step in (string[][])
                [["portUnification=true"], ["portUnification=true", "sslQuorum=true"], ["sslQuorum=true"]])
            {
                foreach (var server in ensemble.Servers)
                {
                    await server.StopAsync();
                    ensemble.Configure(server, step);
                    server.Begin();
                    await ensemble.AgreeAsync();
                    await load.UntilAcknowledgedAsync(50);
                }
            }

            await load.FinishAsync();
            foreach (var server in ensemble.Servers)
                Assert.Contains("zk_peer_connections_without_tls\t0\n", await server.AskAsync("mntr"), StringComparison.Ordinal);
        });
    }

    [Fact]
    public async Task Each_server_can_be_elected_after_each_step_of_a_change_of_the_CA()
    {
        using var nextRoot = new TestAuthority("Next CA");
        using TestAuthority issuer = new("Issuer", _authority), nextIssuer = new("Next issuer", nextRoot);
        var (key, trust) = (issuer.Issue("CN=server", ["localhost"]), _authority.Trust);
        var plan = EnsemblePlan.Of(
            3, "sslQuorum=true", $"ssl.quorum.keyStore.location={key}", $"ssl.quorum.trustStore.location={trust}");
        Action[] steps =
        [
            () => File.AppendAllText(trust, "\n" + File.ReadAllText(nextRoot.Trust)),
            () => nextIssuer.Issue(key, "CN=server", ["localhost"]),
            () => File.WriteAllText(trust, File.ReadAllText(nextRoot.Trust)),
        ];

        // .NET would keep one TLS session for each spelling of a host name, and none for an address.
        string[] hosts = ["localhost", "Localhost", "LOCALHOST"];
        await using var ensemble = await EnsembleRun.StartAsync(plan with { Hosts = hosts, Leader = 3 });
        await ensemble.ExplainAsync(async () =>
        {
            await ElectEachAsync(ensemble);
            foreach (var (done, step) in steps.Index())
            {
                step();
                await Task.WhenAll(ensemble.Servers.Select(server => server.UntilAsync(
                    "it uses the new files",
                    () => server.WholeOutput.AsSpan().Count("use the new certificates") > done)));
                await ElectEachAsync(ensemble);
            }

            (await ensemble.LeaderAsync()).Kill();
            await ensemble.AgreeAsync();
        });
    }

    [Fact]
    public async Task Servers_that_ask_for_no_certificates_form_an_ensemble()
    {
        await using var ensemble = await EnsembleRun.StartAsync(
            EnsemblePlan.Of(2, [.. Settings("127.0.0.1"), "sslQuorum=true", "ssl.quorum.clientAuth=none"]));

        await ensemble.Servers[0].UntilSaidAsync("anybody can join as a server");
        await ensemble.AgreeAsync();
    }

    [Fact]
    public async Task A_certificate_that_names_another_host_cannot_join()
    {
        await using var ensemble = await EnsembleRun.StartAsync(
            EnsemblePlan.Of(3, [.. Settings("127.0.0.1"), "sslQuorum=true"]));
        await ensemble.ExplainAsync(async () =>
        {
            var third = ensemble.Servers[2];
            await third.StopAsync();
            var client = _authority.Issue("CN=client", ["client.example"]);
            ensemble.Configure(third, "sslQuorum=true", $"ssl.quorum.keyStore.location={client}");
            third.Begin();

            const string Why = "server 3 has the host name 127.0.0.1, but its certificate names client.example";
            await Task.WhenAny(ensemble.Servers[0].UntilSaidAsync(Why), ensemble.Servers[1].UntilSaidAsync(Why));
            await ensemble.AgreeAsync([ensemble.Servers[0], ensemble.Servers[1]]);
            Assert.DoesNotContain("Mode:", await third.AskAsync("srvr"), StringComparison.Ordinal);
        });
    }

    [Fact]
    [Keys("sslQuorum", "ssl.quorum.keyStore.location", "ssl.quorum.trustStore.location")]
    public async Task Neither_the_owner_of_another_certificate_nor_a_server_without_TLS_can_join_at_any_port()
    {
        var settings = (string[])[.. Settings("127.0.7.1", "127.0.7.2", "127.0.7.3"), "sslQuorum=true"];
        await using var ensemble = await EnsembleRun.StartAsync(
            EnsemblePlan.Of(3, settings) with { FollowersServeObservers = true });
        await ensemble.ExplainAsync(async () =>
        {
            var leader = await ensemble.LeaderAsync();
            var follower = ensemble.Servers.First(server => server != leader);
            (ServerProcess, IPEndPoint, Func<long, byte[]>)[] ports =
            [
                (leader, ensemble.QuorumPort(leader), server => PeerWords.Introduction(server, 1)),
                (leader, ensemble.ElectionPort(leader), PeerWords.Greeting),
                (follower, ensemble.ObserverPort(follower), server => PeerWords.Introduction(server, 1)),
            ];
            var key = _authority.Issue("CN=client", ["127.0.0.1"]);
            foreach (var ((server, port, introduce), number) in ports.Select((port, i) => (port, 97 + i)))
            {
                await using var stranger = await TlsSocket.ConnectAsync(port, key);
                await stranger.WriteAsync(introduce(number), TestContext.Current.CancellationToken);
                await server.UntilSaidAsync(
                    $"it claims to be server {number}, which is not in the ensemble configuration");

                using var plain = await RawClient.DialAsync(port);
                await plain.SendAsync(introduce(1));
                await server.UntilSaidAsync(
                    $"refused a server's connection from 127.0.0.1:{plain.LocalPort}: it does not use TLS, which this server demands");

                using var probe = await RawClient.DialAsync(port);
                probe.FinishSending();
                await server.UntilSaidAsync($":{probe.LocalPort}: it closed the connection before it sent anything");
            }
        });
    }

    [Theory]
    [InlineData("nio.epoll=true")]
    [InlineData("nio.epoll=false")]
    public async Task A_stop_does_not_warn_of_the_connections_and_ports_that_it_closes(string transport)
    {
        // The server would rightly warn of a connection that times out before the stop.
        string[] patient = ["ssl.quorum.handshakeDetectionTimeoutMillis=60000", "cnxTimeout=60000"];
        await using var ensemble = await EnsembleRun.StartAsync(
            EnsemblePlan.Of(2, [.. Settings("127.0.0.1"), "sslQuorum=true", transport, .. patient]));
        var leader = await ensemble.LeaderAsync();
        using var silent = await RawClient.DialAsync(ensemble.ElectionPort(leader));
        using var begun = await RawClient.DialAsync(ensemble.QuorumPort(leader));
        await begun.SendAsync((byte[])[0x16, 3, 1]);
        await ensemble.AgreeAsync();

        Assert.Equal(0, await leader.StopAsync());

        Assert.DoesNotContain($"from 127.0.0.1:{silent.LocalPort}:", leader.WholeOutput, StringComparison.Ordinal);
        Assert.DoesNotContain($"from 127.0.0.1:{begun.LocalPort}:", leader.WholeOutput, StringComparison.Ordinal);
        Assert.DoesNotContain("cannot accept", leader.WholeOutput, StringComparison.Ordinal);
        Assert.DoesNotContain("exception", leader.WholeOutput, StringComparison.OrdinalIgnoreCase);
    }

    // Each server then has called both others. A restart would make it forget those calls.
    private static async Task ElectEachAsync(EnsembleRun ensemble)
    {
        var shell = new QuollShell(ensemble.Addresses);
        foreach (var server in ensemble.Servers)
        {
            await shell.DoAsync(["leader", $"{ensemble.NumberOf(server)}", .. ServerGroup.Super]);
            await ensemble.AgreeAsync();
        }
    }

    private string[] Settings(params string[] hosts) =>
        [$"ssl.quorum.keyStore.location={_authority.Issue("CN=server", hosts)}", $"ssl.quorum.trustStore.location={_authority.Trust}"];
}

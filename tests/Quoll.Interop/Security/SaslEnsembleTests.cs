using System.Net;
using System.Net.Sockets;
using Quoll.Client;
using Quoll.Interop.Ensembles;
using Quoll.Interop.Servers;

namespace Quoll.Interop.Security;

/// <summary>Servers that log in to each other by SASL.</summary>
public sealed class SaslEnsembleTests : IDisposable
{
    private const string Jaas = """
        QuorumServer { org.apache.zookeeper.server.auth.DigestLoginModule required user_zk="PASSWORD"; };
        QuorumLearner { org.apache.zookeeper.server.auth.DigestLoginModule required username="zk" password="PASSWORD"; };
        """;

    private readonly TempDirectory _files = new();

    public void Dispose() => _files.Dispose();

    [Fact]
    public async Task Servers_of_both_kinds_log_in_to_each_other()
    {
        var file = JaasFile("quorumsecret");
        await using var ensemble = await EnsembleRun.StartAsync(new EnsemblePlan(ServerKind.Quoll, ServerKind.Quoll, ServerKind.Apache)
        {
            Settings = [.. Settings(file), "fips-mode=false"],   // otherwise Apache 3.9.4 uses no passwords
            Environment = _ => new Dictionary<string, string> { ["JAVA_TOOL_OPTIONS"] = $"-Djava.security.auth.login.config={file}" },
            Leader = 3,
            Timing = Timeouts.Failover,
        });
        await ensemble.ExplainAsync(async () =>
        {
            await ensemble.MakeLeadAsync(ensemble.Servers[2]);
            await using var load = await RoamingLoad.BeginAsync(ensemble, clients: 2);
            await load.UntilAcknowledgedAsync(100);
            await AssertAclsHoldAsync(ensemble, "/while-apache-leads");
            ensemble.Servers[2].Kill();
            await ensemble.AgreeAsync();
            ensemble.Servers[2].Begin();
            await ensemble.AgreeAsync();
            await AssertAclsHoldAsync(ensemble, "/while-quoll-leads");
            await load.UntilAcknowledgedAsync(100);
            await load.FinishAsync();
        });
    }

    [Fact]
    [Keys("quorum.auth.enableSasl", "quorum.auth.learnerRequireSasl", "quorum.auth.serverRequireSasl")]
    public async Task A_server_that_does_not_log_in_or_has_a_wrong_password_is_refused()
    {
        await using var ensemble = await EnsembleRun.StartAsync(
            EnsemblePlan.Of(3, Settings(JaasFile("quorumsecret"))) with { FollowersServeObservers = true });
        await ensemble.ExplainAsync(async () =>
        {
            var leader = await ensemble.LeaderAsync();
            var follower = ensemble.Servers.First(server => server != leader);
            foreach (var port in new[] { ensemble.QuorumPort(leader), ensemble.ElectionPort(leader), ensemble.ObserverPort(follower) })
            {
                using var stranger = await RawClient.DialAsync(port);
                await stranger.SendAsync(port.Equals(ensemble.ElectionPort(leader)) ? PeerWords.Greeting(1) : PeerWords.Introduction(1, 1));
                await stranger.SendInVainAsync(new byte[100]);
                await stranger.ReadToEndAsync();
                await (port.Equals(ensemble.ObserverPort(follower)) ? follower : leader).UntilSaidAsync(
                    $"refused a server's connection from 127.0.0.1:{stranger.LocalPort}: it did not log in by SASL");
            }

            var third = ensemble.Servers[2];
            await third.StopAsync();
            ensemble.Configure(third, Settings(JaasFile("wrong")));
            third.Begin();
            await third.UntilSaidAsync("it refused this server's user or password for SASL");
            await ensemble.AgreeAsync([ensemble.Servers[0], ensemble.Servers[1]]);
        });
    }

    [Fact]
    public async Task A_server_whose_password_differs_from_that_in_its_own_list_does_not_start()
    {
        var file = JaasFile("right");
        File.WriteAllText(file, File.ReadAllText(file).Replace("password=\"right", "password=\"wrong", StringComparison.Ordinal));
        await using var ensemble = await EnsembleRun.StartAsync(EnsemblePlan.Of(2));
        var server = ensemble.Servers[1];
        await server.StopAsync();

        ensemble.Configure(server, Settings(file));
        server.Begin();

        await server.UntilSaidAsync(
            "no server could log in: section QuorumServer has a different password for the user 'zk'");
        Assert.Equal(2, await server.EndAsync());
    }

    /// <summary>
    /// A server listens where a stranger wants to be called back. A login there would help the stranger to guess the server's password.
    /// </summary>
    [Fact]
    public async Task A_server_does_not_log_in_at_an_address_that_a_stranger_has_named()
    {
        string[] settings = [.. Settings(JaasFile("quorumsecret")), "quorum.auth.serverRequireSasl=false"];
        await using var ensemble = await EnsembleRun.StartAsync(EnsemblePlan.Of(3, settings));
        await ensemble.ExplainAsync(async () =>
        {
            using var trap = new TcpListener(IPAddress.Loopback, 0);
            trap.Start();
            var server = ensemble.Servers[2];
            using var stranger = await RawClient.DialAsync(ensemble.ElectionPort(server));
            await stranger.SendAsync(PeerWords.Greeting(0, $"{trap.LocalEndpoint}"));
            await stranger.SendInVainAsync(new byte[100]);

            await server.UntilSaidAsync("cannot reach server 0 yet: its address is unknown");
            Assert.False(trap.Pending());
        });
    }

    // The server of a client sends the client's identities to the leader.
    private static async Task AssertAclsHoldAsync(EnsembleRun ensemble, string path)
    {
        foreach (var server in ensemble.Servers)
        {
            await using var bob = await ConnectAsync(server, "bob");
            await using var eve = await ConnectAsync(server, "eve");
            await bob.CreateAsync(path, "x"u8.ToArray(), new CreateOptions { Acl = AclEntry.Creator });
            await Assert.ThrowsAsync<NoAuthException>(async () => await eve.SetAsync(path, "y"u8.ToArray()));
            await Assert.ThrowsAsync<NoAuthException>(async () => await eve.CreateAsync($"{path}/a"));
            await bob.DeleteAsync(path);
        }
    }

    private static ValueTask<ZooKeeperClient> ConnectAsync(ServerProcess server, string user) => ZooKeeperClient.ConnectAsync(
        new ZooKeeperClientOptions { ConnectionString = server.Address, Credentials = [Credential.Digest(user, user)] });

    private string JaasFile(string password)
    {
        var path = _files.File($"{password}.conf");
        File.WriteAllText(path, Jaas.Replace("PASSWORD", password, StringComparison.Ordinal));
        return path;
    }

    private static string[] Settings(string jaas) =>
    [
        $"java.security.auth.login.config={jaas}", "quorum.auth.enableSasl=true", "quorum.auth.learnerRequireSasl=true",
        "quorum.auth.serverRequireSasl=true",
    ];
}

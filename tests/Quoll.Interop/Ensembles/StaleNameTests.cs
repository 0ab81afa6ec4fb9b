using Quoll.Client;
using Quoll.Interop.Security;
using Quoll.Interop.Servers;
using Quoll.Protocol;

namespace Quoll.Interop.Ensembles;

/// <summary>Servers that return with new addresses, which the name server never learns.</summary>
[Trait("server", "Quoll")]
public sealed class StaleNameTests : IDisposable
{
    private const int Places = 5;

    private const string Jaas = """
        QuorumServer { org.apache.zookeeper.server.auth.DigestLoginModule required user_zk="pw"; };
        QuorumLearner { org.apache.zookeeper.server.auth.DigestLoginModule required username="zk" password="pw"; };
        """;

    private const string WithOwnNames =
        """mount --bind "$0/hosts" /etc/hosts && mount --bind "$0/nsswitch" /etc/nsswitch.conf && exec "$@" """;

    private static readonly int[] Ids = [1, 2, 3];
    private readonly Lan _lan = Lan.Create(Places);
    private readonly TempDirectory _files = new();
    private readonly TestAuthority _authority = new();

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    public void Dispose()
    {
        _lan.Dispose();
        _files.Dispose();
        _authority.Dispose();
    }

    [Theory]
    [InlineData("plain", 3, 2, 1)]
    [InlineData("SASL", 1, 2, 3)]
    [InlineData("TLS", 1, 3, 2)]
    public async Task Two_servers_that_have_moved_serve_without_the_third(string kind, int first, int second, int third)
    {
        // The old addresses drop all packets, so a server that waited for an attempt to time out would be too late.
        await using var servers = Named(host => ["cnxTimeout=600000", .. Settings(kind, host)]);
        await servers.ExplainAsync(async () =>
        {
            await StartAsync(servers);
            var all = string.Join(',', Enumerable.Range(1, Places).Select(at => $"{_lan.PlaceOf(at).Address}:2181"));
            await using var client = await ZooKeeperClient.ConnectAsync(all, Stop);
            await client.CreateAsync("/held", default, CreateMode.Ephemeral, Stop);

            foreach (var (id, place) in new[] { (first, 4), (second, 5) })
            {
                await servers[id].StopAsync();
                _lan.Split(id);
                BeginAt(servers, id, place);
                await servers.UntilServingAsync(1, 2, 3);
            }

            await servers[third].StopAsync();
            await servers.UntilServingAsync(first, second);
            await client.SyncAsync("/", Stop);
            Assert.NotNull(await client.ExistsAsync("/held", Stop));
        });
    }

    [Fact]
    public async Task A_server_joins_although_its_old_machine_never_closed_its_connections_and_its_name_is_gone()
    {
        await using var servers = Named(_ => ["cnxTimeout=600000"]);
        await servers.ExplainAsync(async () =>
        {
            await StartAsync(servers);
            _lan.Split(1);
            servers[1].Kill();
            ResolveOnly(2);

            BeginAt(servers, 1, 4);
            await servers.UntilServingAsync(1);

            await servers[2].StopAsync();
            await servers.UntilServingAsync(1, 3);
        });
    }

    [Fact]
    public async Task A_server_can_take_the_old_address_of_another()
    {
        await using var servers = Named(_ => []);
        await servers.ExplainAsync(async () =>
        {
            await StartAsync(servers);
            foreach (var (id, place) in new[] { (2, 4), (1, 2) })
            {
                await servers[id].StopAsync();
                BeginAt(servers, id, place);
                await servers.UntilServingAsync(1, 2, 3);
            }

            await servers[2].StopAsync();
            await servers[3].UntilSaidAsync(
                $"zk2 resolves to {_lan.PlaceOf(2).Address}, which is now the address of another member");
            BeginAt(servers, 2, 5);
            await servers.UntilServingAsync(1, 2, 3);

            await servers[3].StopAsync();
            await servers.UntilServingAsync(1, 2);
        });
    }

    [Fact]
    public async Task Apaches_server_takes_votes_and_knocks_that_carry_addresses()
    {
        await using var servers = Named(_ => []);
        await servers.ExplainAsync(async () =>
        {
            await StartAsync(servers, second: ServerKind.Apache);
            await servers[3].StopAsync();
            await servers[1].StopAsync();

            await servers[1].StartAsync();
        });
    }

    private static ServerGroup Named(Func<string, string[]> settingsOf) =>
        new(host => ["quorumListenOnAllIPs=true", .. settingsOf(host)]) { Timing = Timeouts.Failover };

    // The names zk1 to zk3 keep their first addresses, as in a cache that never expires.
    private async Task StartAsync(ServerGroup servers, ServerKind second = ServerKind.Quoll)
    {
        await File.WriteAllTextAsync(_files.File("nsswitch"), "hosts: files\n");
        ResolveOnly(Ids);
        foreach (var id in Ids)
            AddAt(servers, id, id, id == 2 ? second : ServerKind.Quoll);
        Array.ForEach(Ids, servers.Begin);
        await servers.UntilServingAsync(Ids);
    }

    private void ResolveOnly(params int[] ids) => File.WriteAllLines(
        _files.File("hosts"), ["127.0.0.1 localhost", .. ids.Select(id => $"{_lan.PlaceOf(id).Address} zk{id}")]);

    // Starts a stopped server with its data at another place.
    private void BeginAt(ServerGroup servers, int id, int place)
    {
        var old = servers[id];
        AddAt(servers, id, place, old.Kind);
        servers[id].CopyData(old);
        servers.Begin(id);
    }

    private void AddAt(ServerGroup servers, int id, int place, ServerKind kind)
    {
        var program = kind == ServerKind.Quoll ? ServerCommand.QuollProgram : "java";
        string[] wrapped = ["unshare", "--mount", "sh", "-c", WithOwnNames, _files.Path, program];
        var server = ServerProcess.Create(kind, _lan.PlaceOf(place) with { Port = 2181, Program = wrapped });
        servers.Add(id, server, new ServerLine(id, $"zk{id}", 2888, 3888));
    }

    private string[] Settings(string kind, string host)
    {
        var jaas = _files.File($"jaas-{host}");
        File.WriteAllText(jaas, Jaas);
        return kind switch
        {
            "SASL" =>
            [
                $"java.security.auth.login.config={jaas}", "quorum.auth.enableSasl=true",
                "quorum.auth.learnerRequireSasl=true", "quorum.auth.serverRequireSasl=true",
            ],
            "TLS" =>
            [
                "sslQuorum=true", $"ssl.quorum.keyStore.location={_authority.Issue($"CN={host}", [host])}",
                $"ssl.quorum.trustStore.location={_authority.Trust}",
            ],
            _ => [],
        };
    }
}

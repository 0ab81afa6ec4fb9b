using System.Net;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.RegularExpressions;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Quoll.Client;
using Quoll.Interop.Clients;
using Quoll.Interop.Ensembles;
using Quoll.Interop.Packages;
using Quoll.Interop.Recipes;
using Quoll.Interop.Servers;
using Quoll.Protocol;
using Quoll.Recipes;

namespace Quoll.Interop.Security;

/// <summary>Two applications share an ensemble from <c>quoll init</c>, and connect as the manual shows.</summary>
[Trait("server", "Quoll")]
public sealed class InitEnsembleTests : IAsyncDisposable
{
    private readonly InitEnsemble _ensemble = new();

    public ValueTask DisposeAsync() => _ensemble.DisposeAsync();

    [Fact]
    [Keys("clientConfigurationFile")]
    public async Task Recipes_work_with_default_ACLs_and_another_application_stays_out()
    {
        await _ensemble.StartAsync("app");
        await _ensemble.FollowAsync(await _ensemble.RunAsync("quoll init prod --clients other"));
        using var curator = CuratorProgram.Start(
            "CuratorContenders.java", $"{_ensemble.Addresses}/app", Shown("text").Split('\n'));
        await UseKazooAsync();
        foreach (var kind in (string[])["lock", "read", "write", "lease", "latch"])
        {
            curator.Send($"{kind} {kind} /curator/{kind}");
            await curator.ExpectAsync($"has {kind}");
        }

        using var json = new MemoryStream(Encoding.UTF8.GetBytes($"{{{Shown("json")}}}"));
        var settings = new ConfigurationBuilder().AddJsonStream(json).Build().GetSection("ZooKeeper");
        await using var services = new ServiceCollection().AddZooKeeper(settings).BuildServiceProvider();
        var app = services.GetRequiredService<ZooKeeperClient>();
        await using var held = await new DistributedLock(app, "/quoll/lock").AcquireAsync();
        await held.Fenced.CreateConfirmedAsync("/quoll/fenced", "secret");
        await new DistributedBarrier(app, "/config/barrier").SetAsync();
        await using var ticket = await new DoubleBarrier(app, "/quoll/double", members: 1).EnterAsync();
        await AssertSeparateAsync();
        await UndoAsync(app);
        await AssertSeparateAsync();
        await RenewUnderLoadAsync(app);
        await AssertSeparateAsync();

        // The election needs new connections, which use the renewed certificates.
        var leader = await _ensemble.LeaderAsync();
        leader.Kill();
        await _ensemble.LeaderAsync();
        await using var later = await new DistributedLock(app, "/later/lock").AcquireAsync();
        await AssertSeparateAsync();
        await AssertCannotJoinAsync(leader);
    }

    [Fact]
    public async Task A_client_that_follows_the_configuration_outlives_the_only_server_that_it_was_given()
    {
        await _ensemble.StartAsync("app", InitEnsemble.Patient);
        var given = _ensemble.Servers[0];
        using var log = new ClientLog();
        await using var client = await ZooKeeperClient.ConnectAsync(_ensemble.OptionsOf("app") with
        {
            ConnectionString = $"{given.Address}/app",
            FollowsConfiguration = true,
            LoggerFactory = log,
        });
        var session = client.Session;
        await given.UntilAsync("the client has read the list", () => log.Has("has updated its server list"));

        given.Kill();
        await _ensemble.LeaderAsync();

        await client.CreateConfirmedAsync("/moved");
        Assert.Equal(session, client.Session);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_client_uses_a_guessed_address_only_after_it_has_reached_it(bool isSilent)
    {
        await _ensemble.StartAsync("app");
        var leader = await _ensemble.LeaderAsync();
        var absent = _ensemble.Servers.First(server => server != leader);
        var present = string.Join(',', _ensemble.Servers.Except([absent]).Select(server => server.Address));
        (Action Leave, Action Return) steps = isSilent ? (absent.Suspend, absent.Resume) : (absent.Kill, absent.Begin);
        steps.Leave();
        using var log = new ClientLog();
        await using var client = await ZooKeeperClient.ConnectAsync(_ensemble.OptionsOf("app") with
        {
            ConnectionString = leader.Address,
            FollowsConfiguration = true,
            LoggerFactory = log,
        });

        await leader.UntilAsync("the client has read the list", () => log.Has("has updated its server list"));
        Assert.True(log.Has($"configuration: {present} "), string.Join('\n', log.Lines));
        Assert.True(log.Has($"cannot reach {absent.Address}"), string.Join('\n', log.Lines));

        steps.Return();
        await leader.UntilAsync("the client has all servers", () => log.Has($"configuration: {_ensemble.Addresses} "));
    }

    [Fact]
    public async Task A_new_session_tests_a_guessed_address_again_if_SetServers_has_left_it_out()
    {
        await _ensemble.StartAsync("app", InitEnsemble.Patient);
        var leader = await _ensemble.LeaderAsync();
        var absent = _ensemble.Servers.First(server => server != leader);
        var options = _ensemble.OptionsOf("app") with { ConnectionString = leader.Address };
        using var log = new ClientLog();
        await using var client =
            await ZooKeeperClient.ConnectAsync(options with { FollowsConfiguration = true, LoggerFactory = log });
        await leader.UntilAsync("the client has all servers", () => log.Has($"configuration: {_ensemble.Addresses} "));
        var session = await client.GetSessionAsync();

        client.SetServers(leader.Address);
        absent.Kill();
        log.Lines.Clear();

        // Another client resumes the session and closes it. It must not write to the same log.
        var resuming = options with { ResumeSession = (session.Id, session.Password) };
        await Deadline.UntilAsync(TimeSpan.FromMinutes(1), "the session has ended", async () =>
        {
            await (await ZooKeeperClient.ConnectAsync(resuming)).DisposeAsync();
            return session.Ended.IsCancellationRequested;
        });

        await leader.UntilAsync("the client has read the list", () => log.Has("has updated its server list"));
        Assert.False(log.Has($"configuration: {_ensemble.Addresses} "), string.Join('\n', log.Lines));
        Assert.True(log.Has($"cannot reach {absent.Address}"), string.Join('\n', log.Lines));
    }

    [Fact]
    public async Task A_client_guesses_no_port_after_SetServers_has_named_different_ones()
    {
        await _ensemble.StartAsync("app", InitEnsemble.Patient);
        var first = _ensemble.Servers[0];
        using var log = new ClientLog();
        await using var client = new ZooKeeperClient(_ensemble.OptionsOf("app") with
        {
            ConnectionString = $"127.0.7.4:{first.Port}",
            FollowsConfiguration = true,
            LoggerFactory = log,
        });

        client.SetServers($"{first.Address},127.0.7.2:{LoopbackPorts.Free()}");

        await first.UntilAsync("the client has read the list", () => log.Has("configuration"));
        Assert.True(log.Has("lists no client address"), string.Join('\n', log.Lines));
    }

    // Python demands the same since 3.13.
    [Fact]
    public async Task The_certificates_pass_the_strict_verification_of_OpenSSL()
    {
        Prerequisites.Require("openssl");
        await _ensemble.RunAsync("""
            quoll init prod --servers zk1 && cd prod
            verify() { openssl verify -x509_strict -auth_level 2 -CAfile ca.pem "$@"; }
            verify -purpose sslserver -verify_hostname zk1 servers/zk1/server.pem
            openssl pkcs12 -in clients/admin/client.p12 -passin file:clients/admin/password -nodes -out admin.pem
            verify -purpose sslclient servers/zk1/server.pem admin.pem
            """);
    }

    private string Shown(string language)
    {
        var page = File.ReadAllText($"{PackagingScript.Source}/docs/program/other-clients.md");
        return Assert.Single(Regex.Matches(page, $"(?s)```{language}\n(.*?)\n```")).Groups[1].Value
            .Replace("zk1:2281,zk2:2281,zk3:2281", _ensemble.Addresses, StringComparison.Ordinal)
            .Replace("/etc/app", _ensemble.FolderOf("app"), StringComparison.Ordinal);
    }

    private async Task UseKazooAsync()
    {
        using var recipes =
            ClientProgram.Python("kazoo_recipes.py", $"{_ensemble.Addresses}/app", _ensemble.FolderOf("app"));
        await recipes.FinishWithStepsAsync(
            "lock", "election", "barrier", "double-barrier", "counter", "queue", "party");
        using var shown = ClientProgram.Start("/usr/bin/python3", "-c", $"{Shown("python")}\nzk.create('/python')");
        await shown.FinishAsync();
    }

    private async Task UndoAsync(ZooKeeperClient app)
    {
        var file = (await _ensemble.LeaderAsync()).ConfigFile;
        await _ensemble.RunAsync($"""
            admin=--client-configuration=prod/clients/admin/client.cfg
            quoll setquota -n 10000 /app --server {_ensemble.Addresses} $admin
            quoll backup backups --data {file}
            quoll deleteall --yes /app/config --server {_ensemble.Addresses} $admin
            quoll undelete --yes /app/config --data {file} 2>&1 | grep 'Insufficient permission'
            quoll undelete --yes /app/config --data {file} $admin
            quoll doctor --replay {file}

            # Without the key, a command ignores the client.cfg beside zoo.cfg.
            cd {_ensemble.FolderOf(_ensemble.Servers[0])}
            grep -v ^clientConfigurationFile {file} > without.cfg
            quoll backup backups --data without.cfg 2>&1 | grep 'add --client-configuration'
            """);
        await app.SyncAsync("/");
        Assert.NotNull(await app.ExistsAsync("/config/barrier"));
    }

    private async Task RenewUnderLoadAsync(ZooKeeperClient app)
    {
        var (renewal, writes) = (RenewAsync(), 0);
        await app.CreateAsync("/load");
        for (; !renewal.IsCompleted; writes++)
            await app.SetAsync("/load", new byte[100]);
        await renewal;
        Assert.Equal(writes, (await app.GetAsync("/load")).Stat.Version);
    }

    private async Task RenewAsync()
    {
        await _ensemble.RunAsync("quoll init prod --renew --days 700");
        foreach (var server in _ensemble.Servers)
        {
            await server.UntilAsync(
                "both ports have the new files",
                () => server.WholeOutput.AsSpan().Count("use the new certificates") >= 2);
            var key = $"{_ensemble.FolderOf("app")}/client.pem";
            await using var stream = await TlsSocket.ConnectAsync(server.EndPoint, key);
            using var shown = new X509Certificate2(stream.RemoteCertificate!);
            Assert.True(shown.NotAfter > DateTimeOffset.UtcNow.AddDays(699));
        }
    }

    private async Task AssertSeparateAsync()
    {
        await using var owner = await ZooKeeperClient.ConnectAsync(_ensemble.OptionsOf("app"));
        await using var other = await ZooKeeperClient.ConnectAsync(_ensemble.OptionsOf("other"));
        await other.CreateAsync("/other/own-", default, CreateMode.PersistentSequential);
        await RefusedAsync(async () => await other.CreateAsync("/next"));
        var paths = new Queue<string>(["/app", "/zookeeper"]);
        while (paths.TryDequeue(out var path))
        {
            try
            {
                foreach (var child in (await owner.GetChildrenAsync(path)).Names)
                    paths.Enqueue($"{path}/{child}");
                await AssertStaysOutAsync(other, path);
            }
            catch (NoNodeException) when (path is not ("/app" or "/zookeeper"))
            {
                // Once a minute, the leader deletes the empty containers that recipes leave behind.
                await owner.SyncAsync("/");
                Assert.Null(await owner.ExistsAsync(path));
            }
        }
    }

    private static async Task AssertStaysOutAsync(ZooKeeperClient other, string path)
    {
        await RefusedAsync(async () => await other.SetAsync(path, new byte[1]));
        await RefusedAsync(async () => await other.CreateAsync($"{path}/new"));
        await RefusedAsync(async () => await other.SetAclAsync(path, (await other.GetAclAsync("/other")).Entries));
        if (path.StartsWith("/zookeeper", StringComparison.Ordinal))
            return;
        await RefusedAsync(async () => await other.GetAsync(path));
        await RefusedAsync(async () => await other.GetChildrenAsync(path));
        await RefusedAsync(async () => await other.DeleteAsync(path));
    }

    private static async Task RefusedAsync(Func<Task> request)
    {
        var refusal = await Assert.ThrowsAnyAsync<ZooKeeperException>(request);
        if (refusal.Error != ErrorCode.NoAuth)
            throw refusal;
    }

    private async Task AssertCannotJoinAsync(ServerProcess stopped)
    {
        var leader = await _ensemble.LeaderAsync();
        var configuration = await File.ReadAllTextAsync(leader.ConfigFile);
        var ports = Regex.Match(configuration, $@"={leader.Place.Address}:(\d+):(\d+)");
        var id = Array.IndexOf(_ensemble.Servers, stopped) + 1;
        foreach (var (port, greeting) in ports.Groups.Values.Skip(1).Zip(
            [PeerWords.Introduction(id, 1), PeerWords.Greeting(id)]))
        {
            await using var stream = await TlsSocket.ConnectAsync(
                IPEndPoint.Parse($"{leader.Place.Address}:{port}"), $"{_ensemble.FolderOf("other")}/client.pem");
            await stream.WriteAsync(greeting);
            Assert.Equal(0, await stream.ReadAsync(new byte[1]).AsTask().WaitAsync(TimeSpan.FromMinutes(1)));
        }

        await leader.UntilSaidAsync("its certificate names client.invalid");
        stopped.Begin();
        await _ensemble.LeaderAsync();
        Assert.Equal("follower", await _ensemble.ModeAsync(stopped));
    }
}

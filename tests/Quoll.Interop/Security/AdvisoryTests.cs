using System.Security.Cryptography.X509Certificates;
using Quoll.Cli;
using Quoll.Client;
using Quoll.Interop.Admin;
using Quoll.Interop.Clients;
using Quoll.Interop.Ensembles;
using Quoll.Interop.Servers;
using Quoll.Interop.Shell;
using Quoll.Protocol;

namespace Quoll.Interop.Security;

/// <summary>The advisories of Apache's server and clients, tried on Quoll. SECURITY.md lists them.</summary>
[Trait("server", "Quoll")]
public sealed class AdvisoryTests : IDisposable
{
    private const string Secret = "hunter2";
    private const string Ann = "digest ann:secret";

    /// <summary>The name that a reverse lookup of 127.0.0.1 finds.</summary>
    private const string ReverseName = "localhost";

    private static readonly TimeSpan WaitTimeout = TimeSpan.FromMinutes(1);
    private static readonly Credential Super = Credential.Digest("super", ServerProcess.SuperPassword);

    private readonly TestAuthority _authority = new();
    private readonly TempDirectory _files = new();
    private readonly ClientLog _log = new();
    private readonly int _securePort = LoopbackPorts.Free();
    private readonly int _adminPort = LoopbackPorts.Free();

    private static CancellationToken End => TestContext.Current.CancellationToken;

    private string[] AdminSettings => ["admin.enableServer=true", $"admin.serverPort={_adminPort}"];

    public void Dispose()
    {
        _authority.Dispose();
        _files.Dispose();
        _log.Dispose();
    }

    [Fact]
    public async Task CVE_2026_115448_a_server_starts_from_the_snapshot_of_a_very_deep_tree()
    {
        // The first snapshot begins after at least half of snapCount transactions, and so has all levels.
        const int Depth = 6_000;
        await using var server = await ServerProcess.StartAsync(ServerKind.Quoll, $"snapCount={2 * Depth + 100}");
        var paths = Enumerable.Range(1, Depth).Select(depth => string.Concat(Enumerable.Repeat("/d", depth))).ToList();
        using (var writer = await RawSession.OpenAsync(server.EndPoint))
        {
            var creates = paths.Select(path => Ask.Create(path, "deep"));
            foreach (var asks in creates.Concat(Enumerable.Repeat(Ask.SetData("/", "x"), Depth + 200)).Chunk(20))
                await writer.AskEachAsync(asks);
        }

        await server.UntilAsync(
            "it has written a snapshot", () => Directory.GetFiles(server.VersionDirectory, "snapshot.*").Length > 1);
        await server.StopAsync();
        await server.StartAsync();

        using var reader = await RawSession.OpenAsync(server.EndPoint);
        Assert.Equal("deep", (await reader.GetAsync(paths[^1]))?.Data);
    }

    [Fact]
    public async Task CVE_2026_100300_no_znode_below_the_quotas_prevents_changes_or_a_start()
    {
        string[] parents = ["", "/q", "/q/zookeeper_limits", "/q/zookeeper_stats", "/missing", "/zookeeper"];
        string?[] values = [null, "", "nonsense", "count=", "count=99999999999999999999999,bytes=x", "=;=;,=,"];
        string[] names = ["/zookeeper_limits", "/zookeeper_stats"];
        await using var server = await ServerProcess.StartAsync(ServerKind.Quoll, "enforceQuota=true");
        using (var writer = await RawSession.OpenAsync(server.EndPoint))
        {
            await writer.CreateAsync("/q", "");
            foreach (var (parent, last) in parents.Select(each => "/zookeeper/quota" + each).Zip(values))
            {
                await writer.AskEachAsync([Ask.Create(parent), .. names.Select(name => Ask.Create(parent + name))]);
                var replies = await writer.AskEachAsync(
                    from value in values.Append(last)
                    from ask in names.Select(name => Ask.SetData(parent + name, value)).Append(Ask.SetData("/q", "x"))
                    select ask);
                Assert.All(replies, reply => Assert.Equal(ErrorCode.Ok, reply.Error));
            }
        }

        await server.StopAsync();
        await server.StartAsync();

        using var session = await RawSession.OpenAsync(server.EndPoint);
        Assert.Equal(ErrorCode.Ok, (await session.CreateAsync("/q/child", "x")).Error);
    }

    [Fact]
    public async Task CVE_2026_84501_a_login_cannot_forge_a_line_of_the_log()
    {
        await using var server = await ServerProcess.StartAsync(ServerKind.Quoll);
        using var client = await RawClient.OpenAsync(server.Port);

        await client.SendAsync(Ask.AddAuth("ensemble\nforged", "other\nforged"));

        await server.UntilSaidAsync("failed to log in by ensemble?forged");
        Assert.DoesNotContain("\nforged", server.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task CVE_2026_59969_servers_check_each_others_host_names_also_in_FIPS_mode()
    {
        await using var ensemble = await EnsembleRun.StartAsync(EnsemblePlan.Of(2,
        [
            "sslQuorum=true", $"ssl.quorum.keyStore.location={_authority.Issue("CN=zk", ["127.0.0.1"])}",
            $"ssl.quorum.trustStore.location={_authority.Trust}", "fips-mode=true",
        ]));
        var second = ensemble.Servers[1];
        await second.StopAsync();

        ensemble.Configure(second, $"ssl.quorum.keyStore.location={_authority.Issue("CN=zk", ["elsewhere"])}");
        second.Begin();

        await ensemble.Servers[0].UntilSaidAsync("has the host name 127.0.0.1, but its certificate names elsewhere");
    }

    [Fact]
    public async Task CVE_2026_24308_no_password_of_a_configuration_is_logged_or_printed()
    {
        var store = _files.File("store.p12");
        using (var certificate = X509Certificate2.CreateFromPemFile(_authority.Issue("CN=both", ["127.0.0.1"])))
            await File.WriteAllBytesAsync(store, certificate.Export(X509ContentType.Pkcs12, Secret), End);
        var jaas = Write("jaas.conf", $$"""
            Server { org.apache.zookeeper.server.auth.DigestLoginModule required user_bob="{{Secret}}"; };
            Client { org.apache.zookeeper.server.auth.DigestLoginModule required username="bob" password="{{Secret}}"; };
            """);
        string[] secrets = [$"ssl.keyStore.password={Secret}", $"java.security.auth.login.config={jaas}"];
        await using var server = await ServerProcess.StartAsync(ServerKind.Quoll,
            [.. TlsSettings(store), .. secrets, "authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider"]);
        var shell = new QuollShell($"127.0.0.1:{_securePort}");
        var right = ClientFile(store, secrets);

        var served = await shell.DoAsync("whoami", "--client-configuration", right);
        var (_, refused) = await shell.RunAsync("whoami", "--client-configuration", ClientFile(store, $"ssl.keyStore.password={Secret}x"));
        await using var client = await ZooKeeperClient.ConnectAsync(
            Options(shell.Address, right) with { Credentials = [Credential.Sasl("bob", Secret), Credential.Digest("ann", Secret)] }, End);
        await server.UntilAsync("the client logs its connection", () => _log.Has("Connected"));
        var settings = await server.AskAsync("conf");
        await server.StopAsync();

        Assert.Contains("sasl: bob", served);
        Assert.Contains("password", string.Concat(refused), StringComparison.Ordinal);
        Assert.Contains("ssl.keyStore.password=", server.WholeOutput, StringComparison.Ordinal);
        string[] all = [.. served, .. refused, .. _log.Lines, settings, server.WholeOutput];
        Assert.All(all, text => Assert.DoesNotContain(Secret, text, StringComparison.Ordinal));
    }

    [Fact]
    public async Task CVE_2026_24281_a_client_does_not_take_the_reverse_name_of_a_server_for_its_address()
    {
        await using var server = await ServerProcess.StartAsync(ServerKind.Quoll, TlsSettings(_authority.Issue("CN=zk", [ReverseName])));
        var file = ClientFile(_authority.Issue("CN=alice", []));

        await AssertRefusedAsync(server, Options($"127.0.0.1:{_securePort}", file), () => _log.Has($"its certificate names {ReverseName}"));

        await using var byName = await ZooKeeperClient.ConnectAsync(Options($"{ReverseName}:{_securePort}", file), End);
    }

    [Fact]
    public async Task CVE_2026_24281_a_server_does_not_take_the_reverse_name_of_a_client_for_its_address()
    {
        var byAddress = _authority.Issue("CN=both", ["127.0.0.1"]);
        await using var server = await ServerProcess.StartAsync(
            ServerKind.Quoll, [.. TlsSettings(byAddress), "ssl.clientHostnameVerification=true"]);
        var address = $"127.0.0.1:{_securePort}";

        await AssertRefusedAsync(
            server,
            Options(address, ClientFile(_authority.Issue("CN=alice", [ReverseName]))),
            () => server.Output.Contains($"its certificate names {ReverseName}, not its address", StringComparison.Ordinal));

        await using var accepted = await ZooKeeperClient.ConnectAsync(Options(address, ClientFile(byAddress)), End);
    }

    [Fact]
    public async Task CVE_2026_24281_a_server_does_not_take_the_reverse_name_of_a_member_for_its_address()
    {
        await using var ensemble = await EnsembleRun.StartAsync(EnsemblePlan.Of(2,
        [
            "sslQuorum=true", $"ssl.quorum.keyStore.location={_authority.Issue("CN=zk", ["127.0.0.1"])}",
            $"ssl.quorum.trustStore.location={_authority.Trust}",
        ]));
        var second = ensemble.Servers[1];
        await second.StopAsync();

        ensemble.Configure(second, $"ssl.quorum.keyStore.location={_authority.Issue("CN=zk", [ReverseName])}");
        second.Begin();

        await ensemble.Servers[0].UntilSaidAsync(
            $"server 2 has the host name 127.0.0.1, but its certificate names {ReverseName}");
    }

    [Theory]
    [InlineData(Ann)]
    [InlineData("ip")]
    public async Task CVE_2025_58457_snapshot_and_restore_need_all_permissions_on_the_root(string user)
    {
        await using var server = await ServerProcess.StartAsync(ServerKind.Quoll, AdminSettings);
        await using var super = await ConnectAsync(server, Super);
        await using var ann = await ConnectAsync(server, Credential.Digest("ann", "secret"));
        using var web = new WebCaller(_adminPort);
        Assert.Equal(403, await web.StatusAsync("/commands/snapshot", user));

        foreach (var missing in (Permissions[])
            [Permissions.Read, Permissions.Write, Permissions.Create, Permissions.Delete, Permissions.Admin, Permissions.None])
        {
            var granted = Permissions.All & ~missing;
            await super.SetAclAsync("/", AclEntry.Open);
            await ann.SetAclAsync("/", [user == Ann ? new AclEntry(granted, "auth", "") : new AclEntry(granted, "ip", "127.0.0.1")]);
            Assert.Equal(missing == Permissions.None ? 200 : 403, await web.StatusAsync("/commands/snapshot", user));

            // The body is no snapshot, which only an admitted caller learns.
            Assert.Equal(missing == Permissions.None ? 500 : 403, (await web.AskAsync("/commands/restore", user, "POST", "{}")).Status);
        }
    }

    [Theory]
    [InlineData("/commands/snapshot")]
    [InlineData("/api/v1/znodes/")]
    public async Task CVE_2024_51504_no_header_changes_the_address_of_a_caller(string route)
    {
        const string Claimed = "192.0.2.1";
        await using var server = await ServerProcess.StartAsync(ServerKind.Quoll, AdminSettings);
        await using var super = await ConnectAsync(server, Super);
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        foreach (var (name, value) in ((string, string)[])
            [("Authorization", $"ip {Claimed}"), ("X-Forwarded-For", Claimed), ("X-Real-IP", Claimed), ("Forwarded", $"for={Claimed}")])
        {
            http.DefaultRequestHeaders.Add(name, value);
        }

        foreach (var (owner, status) in ((string, int)[])[(Claimed, 403), ("127.0.0.1", 200)])
        {
            await super.SetAclAsync("/", [new AclEntry(Permissions.All, "ip", owner)]);
            using var answer = await http.GetAsync(new Uri($"http://127.0.0.1:{_adminPort}{route}"), End);
            Assert.Equal(status, (int)answer.StatusCode);
        }
    }

    [Fact]
    public async Task CVE_2024_23944_a_recursive_watch_names_no_znode_that_its_owner_may_not_read()
    {
        await using var server = await ServerProcess.StartAsync(ServerKind.Quoll);
        await using var ann = await ConnectAsync(server, Credential.Digest("ann", "secret"));
        await using var stranger = await ConnectAsync(server);
        await using var watch = await stranger.WatchAsync("/", WatchMode.PersistentRecursive);

        await ann.CreateAsync("/closed", default, new CreateOptions { Acl = AclEntry.Creator });
        await ann.SetAsync("/closed", "x");
        await ann.DeleteAsync("/closed");
        await ann.CreateAsync("/open");

        var first = await watch.FirstAsync(seen => seen.Kind != WatchEventKind.Resync, End).AsTask().WaitAsync(WaitTimeout, End);
        Assert.Equal("/open", first.Path);
    }

    [Fact]
    public async Task CVE_2019_0201_only_those_with_the_admin_permission_see_the_hash_of_a_password()
    {
        await using var server = await ServerProcess.StartAsync(ServerKind.Quoll, AdminSettings);
        await using var ann = await ConnectAsync(server, Credential.Digest("ann", "secret"));
        await using var stranger = await ConnectAsync(server);
        using var web = new WebCaller(_adminPort);
        AclEntry[] readable = [.. AclEntry.Creator, new AclEntry(Permissions.Read, "world", "anyone")];
        await ann.CreateAsync("/closed", default, new CreateOptions { Acl = AclEntry.Creator });
        await ann.CreateAsync("/readable", default, new CreateOptions { Acl = AclEntry.Creator });
        await ann.SetAclAsync("/readable", readable);

        await Assert.ThrowsAsync<NoAuthException>(async () => await stranger.GetAclAsync("/closed"));
        Assert.Equal("ann:x", (await stranger.GetAclAsync("/readable")).Entries[0].Id);

        // JSON may escape the other characters of base64.
        var hash = (await ann.GetAclAsync("/readable")).Entries[0].Id["ann:".Length..].Split('+', '/', '=').MaxBy(part => part.Length)!;
        Assert.Contains(hash, (await web.AskAsync("/api/v1/znodes/readable", Ann)).Text, StringComparison.Ordinal);
        foreach (var route in (string[])["znodes/readable", "children/", "export/readable", "changes", "difference?since=0x1"])
        {
            var (status, text) = await web.AskAsync("/api/v1/" + route);
            Assert.Equal((route, 200), (route, status));
            Assert.DoesNotContain(hash, text, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task CVE_2017_5637_the_words_that_list_watches_are_off_by_default()
    {
        await using var server = ServerProcess.Create(ServerKind.Quoll);
        var lines = await File.ReadAllLinesAsync(server.ConfigFile, End);
        await File.WriteAllLinesAsync(server.ConfigFile, lines.Where(line => !line.StartsWith("4lw.", StringComparison.Ordinal)), End);
        await server.StartAsync();

        foreach (var word in (string[])["wchc", "wchp"])
            Assert.Equal($"{word} is not executed because it is not in the whitelist.\n", await server.AskAsync(word));
    }

    [Fact]
    public async Task CVE_2016_5017_the_shell_takes_a_command_of_100000_characters()
    {
        await using var server = await ServerProcess.StartAsync(ServerKind.Quoll);
        await using var client = await ConnectAsync(server);
        var shell = new QuollShell(server.Address);
        var data = new string('x', 100_000);

        await shell.DoAsync("create", "/argument", data);
        await shell.ScriptAsync($"create /line {data}");

        Assert.Equal(data, (await client.GetAsync("/argument")).Text);
        Assert.Equal(data, (await client.GetAsync("/line")).Text);
    }

    private static ValueTask<ZooKeeperClient> ConnectAsync(ServerProcess server, params Credential[] credentials) =>
        ZooKeeperClient.ConnectAsync(
            new ZooKeeperClientOptions
            {
                ConnectionString = server.Address,
                Credentials = credentials,
                DefaultAcl = AclEntry.Open,
            },
            End);

    // A refused client tries again and again, so the test stops it when it has seen the reason.
    private static async Task AssertRefusedAsync(ServerProcess server, ZooKeeperClientOptions options, Func<bool> hasReason)
    {
        using var stop = new CancellationTokenSource();
        var connecting = ZooKeeperClient.ConnectAsync(options, stop.Token).AsTask();
        await server.UntilAsync("the client is refused or accepted", () => hasReason() || connecting.IsCompleted);
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => connecting);
    }

    /// <summary>The options of a client that uses TLS as Quoll's tools do with this file.</summary>
    private ZooKeeperClientOptions Options(string address, string file) => new()
    {
        ConnectionString = address,
        RequestTimeout = 2 * WaitTimeout,
        Tls = ClientConfiguration.Read(file).Tls,
        LoggerFactory = _log,
    };

    private string[] TlsSettings(string key) => [$"secureClientPort={_securePort}", .. Stores(key)];

    private string[] Stores(string key) => [$"ssl.keyStore.location={key}", $"ssl.trustStore.location={_authority.Trust}"];

    private string ClientFile(string key, params string[] more) =>
        Write($"{Guid.NewGuid()}.cfg", string.Join('\n', ["client.secure=true", .. Stores(key), .. more]));

    private string Write(string name, string text)
    {
        File.WriteAllText(_files.File(name), text);
        return _files.File(name);
    }
}

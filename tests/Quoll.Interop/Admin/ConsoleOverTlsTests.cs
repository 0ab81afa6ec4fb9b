using System.Net;
using System.Net.Sockets;
using System.Text.Json;
using System.Text.RegularExpressions;
using Quoll.Client;
using Quoll.Interop.Security;
using Quoll.Interop.Servers;
using Quoll.Recipes;
using Quoll.Server.Tls;
using Quoll.Tools.StatusClient;

namespace Quoll.Interop.Admin;

/// <summary>A server's console shows the members that have no plaintext port.</summary>
[Trait("server", "Quoll")]
public sealed class ConsoleOverTlsTests : IAsyncDisposable
{
    private const string Whole = "numbers, numbers, numbers";

    private static readonly string[] QuorumTls = ["sslQuorum=true"];

    private readonly TlsSite _site = new();

    public ValueTask DisposeAsync() => _site.DisposeAsync();

    [Fact]
    public async Task On_the_files_of_init_it_shows_all_servers_also_after_a_renewal()
    {
        await using var ensemble = new InitEnsemble();
        await ensemble.StartAsync("app", InitEnsemble.Patient);
        var (third, folder) = (ensemble.Servers[2].Address, ensemble.FolderOf("admin"));
        await using var client = await ZooKeeperClient.ConnectAsync(
            ensemble.OptionsOf("app") with { ConnectionString = third }, TestContext.Current.CancellationToken);
        await using var held = await new DistributedLock(client, "/app/lock").AcquireAsync();
        using var web = new WebCaller(ensemble.ConsolePort, $"{folder}/ca.pem", $"{folder}/client.pem", "127.0.7.1");

        await UntilWholeAsync();
        await ensemble.RunAsync("quoll init prod --renew");
        foreach (var server in ensemble.Servers)
        {
            // The server may find the files before the command, so only its log is sure to name them.
            await ensemble.RunAsync($"quoll reload {server.ConfigFile}");
            await server.UntilSaidAsync("the files of ssl.* have changed: new connections use the new certificates");
        }

        await UntilWholeAsync();

        async Task UntilWholeAsync()
        {
            await UntilAsync("overview", each => (each.States(), each.Text("certificate")) == (Whole, "CN=admin"));
            await UntilAsync("ensemble", answer => answer.List("servers").Count == 3);
            foreach (var topic in (string[])["sessions", "recipes", "events", "history"])
                await UntilAsync(topic, answer => $"{answer}".Contains($"\"{third}\"", StringComparison.Ordinal));
        }

        Task UntilAsync(string topic, Func<JsonElement, bool> holds) => Deadline.UntilAsync(
            TimeSpan.FromMinutes(1), topic,
            async () => holds(JsonElement.Parse((await web.AskAsync($"/api/v1/{topic}")).Text)));
    }

    [Theory]
    [InlineData("one certificate for all")]
    [InlineData("other versions of TLS between servers")]
    [InlineData("no clientAuth in the client port's certificate")]
    [InlineData("another CA between servers")]
    [InlineData("ssl.clientAuth=none")]
    public async Task It_is_whole_with_the_first_stores_that_fit(string setup)
    {
        using var other = new TestAuthority("Quorum CA");
        var shared = _site.Authority.Issue("CN=quoll", TlsSite.Hosts);
        await _site.StartAsync(id => setup switch
        {
            "one certificate for all" => [$"ssl.keyStore.location={shared}", $"ssl.quorum.keyStore.location={shared}"],
            "other versions of TLS between servers" => OtherVersions(),
            "no clientAuth in the client port's certificate" => [.. QuorumTls, OnlyForServers(id)],
            "another CA between servers" => QuorumOf(other, id),
            _ => [setup],
        });

        await _site.UntilAsync("overview", answer => answer.States() == Whole);
        await _site.UntilAsync("sessions", answer => answer.Refusals() == "", user: "app");
    }

    [Fact]
    public async Task A_login_by_SASL_counts_on_the_other_servers()
    {
        var users = _site.FileWith(
            """Server { org.apache.zookeeper.server.auth.DigestLoginModule required user_bob="secret"; };""");
        await _site.StartAsync(_ =>
        [
            $"java.security.auth.login.config={users}", "enforce.auth.enabled=true", "enforce.auth.schemes=sasl",
            "authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider",
        ]);

        await _site.UntilAsync("ensemble", answer => answer.List("servers").Count == 3, "app", "sasl bob:secret");
    }

    [Theory]
    [InlineData(true), InlineData(false)]
    public async Task Without_stores_that_fit_it_asks_nobody_and_calls_nobody_down(bool isRevoked)
    {
        using var other = new TestAuthority("Quorum CA");
        var revoked = _site.FileWith("2200-01-01T00:00:00Z CN=server1\n");
        await _site.StartUnderFirstAsync(id => isRevoked
            ? [$"revokedCertificatesFile={revoked}"]
            : [OnlyForServers(id), .. QuorumOf(other, id)]);

        var overview = await _site.UntilAsync("overview", answer => answer.States() == "numbers, in sync, in sync");

        AssertNoFinding(overview);
        await _site.UntilAsync("sessions", answer => Regex.Count(answer.Refusals(), "has no certificate") == 2);
        Assert.DoesNotContain("CN=server1", _site.Servers[1].Output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true), InlineData(false)]
    public async Task A_server_that_refuses_the_handshake_is_not_asked_again_at_once(bool isUntrusted)
    {
        using var other = new TestAuthority("Other CA");
        var both = _site.FileWith($"{File.ReadAllText(other.Trust)}\n{File.ReadAllText(_site.Authority.Trust)}");
        var key = other.Issue("CN=server1", TlsSite.Hosts);
        string[] own = [$"ssl.keyStore.location={key}", $"ssl.trustStore.location={both}"];
        _site.Trust = both;
        await _site.StartUnderFirstAsync(id =>
        [
            "4lw.commands.whitelist=mntr",
            .. !isUntrusted ? [OnlyForServers(id), .. OtherVersions()] : id == 1 ? own : [],
        ]);
        var overview = await _site.UntilAsync(
            "overview", answer => answer.States() == "numbers, in sync, in sync" && NobodyIsLate(answer));
        AssertNoFinding(overview);

        var before = await FailedHandshakesAsync();
        for (var times = 0; times < 5; times++)
            await _site.UntilAsync("overview", _ => true);

        // A slow machine may reach the end of the pause once.
        Assert.InRange(await FailedHandshakesAsync(), before, before + 1);
        _site.Servers[1].Kill();
        await _site.UntilAsync("overview", answer => answer.States() == "numbers, down, in sync");

        async Task<double> FailedHandshakesAsync()
        {
            var words = new FourLetterWord(_site.TlsOf("app")).Within(PatientQuestions.Limit);
            var (_, text, _) = await words.AskAsync(_site.Servers[1].Address, "mntr", default);
            return MonitorNumbers.Parse(text)!["zk_unsuccessful_handshake"]!.Value;
        }
    }

    [Theory]
    [InlineData("sessionSecretFile"), InlineData("sessionSecretFile=another")]
    public async Task Without_a_common_secret_it_shows_the_roles_and_says_why_the_rest_is_missing(string setting)
    {
        await _site.StartAsync(id => [setting.Replace("another", _site.FileWith($"the secret of server {id} alone"))]);

        // The servers connect from 127.0.0.1, which is the address of no member.
        const string Why = "sessionSecretFile, and clocks";
        await _site.UntilAsync("overview", answer =>
            answer.States() == "numbers, role, role" && Regex.IsMatch(answer.List("servers")[1].Text("why"), Why));
        await _site.UntilAsync("sessions", answer =>
            answer.List("unasked").Count == 2 && Regex.Count(answer.Refusals(), Why) == 2);
    }

    [Fact]
    public async Task The_CAs_list_is_fetched_without_stalling_the_server_and_a_revoked_member_gets_no_question()
    {
        using var authority = await OpenSslAuthority.StartAsync();
        var keys = new List<string>();
        foreach (var host in TlsSite.Hosts)
            keys.Add(await authority.IssueAsync(host, $"{authority.List}\nsubjectAltName=IP:{host}"));
        await authority.RevokeAsync(TlsSite.Hosts[2]);
        _site.Trust = _site.FileWith($"{File.ReadAllText(authority.Trust)}\n{File.ReadAllText(_site.Authority.Trust)}");
        await _site.StartAsync(id =>
        [
            $"ssl.keyStore.location={keys[id - 1]}", $"ssl.trustStore.location={authority.Trust}", "ssl.crl=true",
            "ssl.trustStore.type=PEM", "ssl.clientAuth=none", "admin.needClientAuth", "admin.forceHttps=true",
        ]);

        var overview = await _site.UntilAsync(
            "overview", answer => answer.List("servers")[2].Text("why").Contains("revoked", StringComparison.Ordinal));

        Assert.DoesNotContain("timed out", _site.Servers[0].Output, StringComparison.Ordinal);
        Assert.DoesNotContain("down", overview.States(), StringComparison.Ordinal);
        await _site.UntilAsync("overview", answer => Regex.IsMatch(answer.States(), "^numbers, numbers"));
    }

    [Fact]
    public async Task Members_with_a_plaintext_port_are_asked_there()
    {
        await _site.StartAsync(id =>
        [
            $"{_site.EntryOf(2)};{_site.Servers[1].Address}", $"{_site.EntryOf(3)};{_site.Servers[2].Address}",
            .. id == 1 ? [] : (string[])["secureClientPort", "secureClientPortAddress", "admin.needClientAuth"],
        ]);

        await _site.UntilAsync("overview", answer => answer.States() == Whole);
    }

    [Fact]
    public async Task A_member_behind_a_firewall_makes_the_view_partial_and_causes_no_finding()
    {
        using var silent = new TcpListener(IPAddress.Parse(TlsSite.Hosts[2]), 0);
        silent.Start();
        await _site.StartUnderFirstAsync(id => id == 1 ? [$"{_site.EntryOf(3)};;{silent.LocalEndpoint}"] : []);

        var overview = await _site.UntilAsync("overview", answer => answer.States() == "numbers, numbers, in sync");

        AssertNoFinding(overview);
        Assert.Contains("partial", overview.GetProperty("headline").Text("text"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true), InlineData(false)]
    public async Task A_member_is_down_once_the_leader_misses_it_and_unknown_without_a_leader(bool isKilled)
    {
        await _site.StartUnderFirstAsync(_ => ["syncLimit=12"]);
        Action<ServerProcess> fail = isKilled ? server => server.Kill() : server => server.Suspend();

        fail(_site.Servers[2]);
        var one = await _site.UntilAsync("overview", answer => answer.States() == "numbers, numbers, down");
        Assert.Contains(one.List("findings"), finding => finding.Text("server") == _site.Servers[2].Address);

        fail(_site.Servers[1]);
        var two = await _site.UntilAsync("overview", answer => answer.States() == "no quorum, unknown, unknown");
        Assert.StartsWith("No quorum", two.GetProperty("headline").Text("text"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_restarted_member_is_asked_again_at_once()
    {
        await _site.StartAsync();
        await _site.Servers[2].StopAsync();
        await _site.UntilAsync("overview", answer => answer.States().EndsWith("down", StringComparison.Ordinal));

        _site.Servers[2].Begin();
        await _site.UntilServingAsync();

        var overview = await _site.UntilAsync("overview", NobodyIsLate);
        Assert.DoesNotContain("in sync", overview.States(), StringComparison.Ordinal);
        await _site.UntilAsync("overview", answer => answer.States() == Whole);
    }

    [Fact]
    [Keys("admin.portUnification")]
    public async Task A_port_for_HTTP_and_HTTPS_asks_for_a_certificate_only_on_loopback()
    {
        using var other = new TestAuthority();
        var open = LoopbackPorts.Free();
        await _site.StartAsync(id =>
        [
            "admin.needClientAuth", "admin.portUnification=true",
            .. id == 3 ? ["admin.serverAddress=0.0.0.0", $"admin.serverPort={open}"] : (string[])[],
        ]);
        var (trust, host) = (_site.Authority.Trust, TlsSite.Hosts[0]);
        using var untrusted = new WebCaller(_site.ConsolePort, trust, other.Issue("CN=admin", []), host);
        using var anonymous = new WebCaller(_site.ConsolePort, trust, key: null, host);
        using var plain = new WebCaller(_site.ConsolePort, host: host);
        using var elsewhere = new WebCaller(open, trust, _site.KeyOf("admin"), TlsSite.Hosts[2]);

        await _site.UntilAsync("ensemble", answer => answer.List("servers").Count == 3, user: "app");
        foreach (var caller in (WebCaller[])[untrusted, anonymous, plain, elsewhere])
        {
            var (status, text) = await caller.AskAsync("/api/v1/overview");
            Assert.Equal((403, true), (status, JsonElement.Parse(text).GetProperty("needsTls").GetBoolean()));
            Assert.Equal(200, await caller.StatusAsync("/commands/ruok"));
        }
    }

    [Fact]
    [Trait("server", "Apache")]
    public async Task Apaches_server_shows_its_role_and_gets_none_of_Quolls_words()
    {
        await using var site = new TlsSite(third: ServerKind.Apache);
        await site.StartAsync(_ => ["sessionSecretFile"]);

        await site.UntilAsync("overview", answer => answer.States().EndsWith("role", StringComparison.Ordinal));
        await site.UntilAsync("history", _ => true);
        await site.UntilAsync("sessions", answer => answer.Refusals().Contains("Apache", StringComparison.Ordinal));

        Assert.DoesNotContain("Len error", site.Servers[2].Output, StringComparison.Ordinal);
    }

    // A member that misses its time to answer is also only "in sync", although it has refused nothing.
    private static bool NobodyIsLate(JsonElement overview) =>
        !overview.List("servers").Exists(server => server.Text("why").Contains("timed out", StringComparison.Ordinal));

    private static void AssertNoFinding(JsonElement overview) =>
        Assert.DoesNotContain(overview.List("findings"), finding => !MachineLoad.Causes(finding.Text("code")));

    private static string[] OtherVersions() =>
    [
        .. QuorumTls, "ssl.quorum.protocol=TLSv1.3", "ssl.quorum.enabledProtocols=TLSv1.3", "ssl.protocol=TLSv1.2",
        "ssl.enabledProtocols=TLSv1.2",
    ];

    // The console's own port uses the stores of the quorum, so these and the browser must trust both CAs.
    private string[] QuorumOf(TestAuthority authority, int id)
    {
        _site.Trust = _site.FileWith(
            $"{File.ReadAllText(authority.Trust)}\n{File.ReadAllText(_site.Authority.Trust)}");
        return
        [
            .. QuorumTls, $"ssl.quorum.trustStore.location={_site.Trust}",
            $"ssl.quorum.keyStore.location={authority.Issue($"CN=server{id}", [TlsSite.Hosts[id - 1]])}",
        ];
    }

    private string OnlyForServers(int id) => "ssl.keyStore.location="
        + _site.Authority.Issue($"CN=server{id}", [TlsSite.Hosts[id - 1]], use: CertificateFacts.ServerUse);
}

using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Text.RegularExpressions;
using Quoll.Interop.Clients;
using Quoll.Interop.Servers;

namespace Quoll.Interop.Security;

/// <summary>Logins by Kerberos, with a real key server. Tickets are for the names of hosts, so clients connect to localhost.</summary>
public sealed class KerberosTests(TestRealm realm) : IClassFixture<TestRealm>
{
    private const string Alice = "alice@" + TestRealm.Name;
    private const string Provider = "authProvider.sasl=org.apache.zookeeper.server.auth.SASLAuthenticationProvider";
    private const string Bob = """org.apache.zookeeper.server.auth.DigestLoginModule required user_bob="bobsecret";""";

    [Theory, EachServer]
    public async Task All_clients_log_in_and_share_ACLs(ServerKind kind)
    {
        RequireKazoo();
        await using var server = await StartAsync(kind, "");
        using var kazoo = Start(
            "/usr/bin/python3", "-B", "-u", ClientProgram.Source("python", "kazoo_kerberos.py"), Address(server), Alice);
        await kazoo.FinishWithStepsAsync("owner", "stranger");

        var login = realm.Write("client.jaas", $"Client {{ {realm.ModuleOf("alice")} }};");
        var flags = $"{realm.JavaFlag} -Djava.security.auth.login.config={login}";
        var (code, printed) = await ShellSession.OnceWithAsync(flags, Address(server), "get", "/of-alice");
        Assert.True(code == 0 && printed.Contains("x"), string.Join('\n', printed));

        Assert.Equal(["x"], await QuollAsync(server, "get", "/of-alice", "--auth", "kerberos"));
        var settings = realm.Write("client.cfg", "java.security.auth.login.config=" + login);
        Assert.Contains("sasl: " + Alice, await QuollAsync(server, "whoami", "--client-configuration", settings));
        Assert.Contains("Insufficient permission", (await QuollAsync(server, "get", "/of-alice"))[0], StringComparison.Ordinal);
    }

    [Fact, Trait("server", "Quoll")]
    public async Task CVE_2026_100252_a_client_without_a_rule_for_its_name_cannot_choose_its_identity()
    {
        RequireKazoo();
        await using var server = await StartAsync(ServerKind.Quoll, "", "security.auth_to_local=RULE:[2:$1](nobody)");

        var script = ClientProgram.Source("python", "kazoo_other_identity.py");
        using var kazoo = Start("/usr/bin/python3", "-B", "-u", script, Address(server), "super");

        Assert.Equal([Alice], await kazoo.FinishAsync());
    }

    [Fact, Trait("server", "Quoll")]
    public async Task Refused_logins_have_a_reason_and_disturb_nobody()
    {
        await using var server = await StartAsync(ServerKind.Quoll, Bob, "kerberos.removeRealmFromPrincipal=true");
        using var alice = Start(ServerCommand.QuollProgram, "shell", "--server", Address(server), "--auth", "kerberos");
        alice.Send("whoami");
        await alice.ExpectAsync("sasl: alice");

        await RefusedAsync("its log has the reason", LoginWith(null, "zookeeper.server.principal=zookeeper/elsewhere"));
        await server.UntilSaidAsync("failed to log in by Kerberos: Cannot decrypt ticket for zookeeper/elsewhere");
        await RefusedAsync("its log has the reason", LoginWith(await realm.TicketOfTomorrowAsync()));
        await server.UntilSaidAsync("failed to log in by Kerberos: Clock skew too great");
        await RefusedAsync("No credentials cache found", LoginWith("/no/such/cache"));

        Assert.Contains("sasl: bob", await QuollAsync(server, "whoami", "--auth", "sasl:bob:bobsecret"));
        alice.Send("create /a x");
        alice.Send("get /a");
        await alice.ExpectAsync("x");

        async Task RefusedAsync(string reason, string settings) => Assert.Contains(
            reason, string.Join('\n', await QuollAsync(server, "whoami", "--client-configuration", settings)), StringComparison.Ordinal);
    }

    [Fact, Trait("server", "Quoll")]
    [Keys("java.security.krb5.conf", "kerberos.removeRealmFromPrincipal")]
    public async Task Javas_property_names_the_configuration_with_the_default_realm()
    {
        var file = realm.Write("own.jaas", $"Server {{ {realm.ModuleOf("zookeeper/localhost").Replace("keyTab=\"", "keyTab=\"file:")} }};");
        var environment = realm.Environment;
        environment["KRB5_CONFIG"] = realm.Write("system.conf", "[libdefaults]\ndefault_realm = OTHER.TEST\n");
        environment["SERVER_JVMFLAGS"] = $"{realm.JavaFlag} -Djava.security.auth.login.config={file}";

        await using var server = await ServerProcess.StartAsync(
            ServerKind.Quoll, environment, Provider, "kerberos.removeRealmFromPrincipal=true");

        Assert.Contains("sasl: alice", await QuollAsync(server, "whoami", "--auth", "kerberos"));
    }

    [Fact, Trait("server", "Quoll")]
    [Keys("security.auth_to_local", "kerberos.removeHostFromPrincipal")]
    public async Task A_name_is_shortened_by_its_rule_and_loses_its_host()
    {
        await using var server = await StartAsync(
            ServerKind.Quoll, "", "security.auth_to_local=RULE:[2:$1](zookeeper)s/zoo//", "kerberos.removeHostFromPrincipal=true");
        var login = realm.Write("elsewhere.jaas", $"Client {{ {realm.ModuleOf("zookeeper/elsewhere")} }};");
        var settings = realm.Write("elsewhere.cfg", "java.security.auth.login.config=" + login);

        Assert.Contains($"sasl: keeper@{TestRealm.Name}", await QuollAsync(server, "whoami", "--client-configuration", settings));
    }

    [Fact, Trait("server", "Quoll")]
    public async Task A_server_without_its_keys_does_not_start()
    {
        var module = realm.ModuleOf("alice").Replace("principal=\"alice", "principal=\"zookeeper/localhost", StringComparison.Ordinal);

        var failure = await Assert.ThrowsAsync<InvalidOperationException>(() => StartWithAsync(ServerKind.Quoll, module));

        Assert.Contains("section Server: No key table entry found", failure.Message, StringComparison.Ordinal);
    }

    [Fact, Trait("server", "Quoll")]
    public async Task A_server_whose_keys_were_replaced_does_not_start()
    {
        var module = realm.ModuleOf("zookeeper/old");
        await realm.AddWithOldKeysAsync("zookeeper/old");

        var failure = await Assert.ThrowsAsync<InvalidOperationException>(() => StartWithAsync(ServerKind.Quoll, module));

        Assert.Contains(
            "no client could log in: the keytab's keys do not match the KDC's",
            failure.Message, StringComparison.Ordinal);
    }

    [Fact, Trait("server", "Quoll")]
    public async Task A_server_does_not_start_if_its_replay_cache_cannot_be_written()
    {
        var failure = await Assert.ThrowsAsync<InvalidOperationException>(
            () => StartUnderAsync(environment => environment["KRB5RCACHEDIR"] = realm.File("missing")));

        Assert.Contains("no client could log in", failure.Message, StringComparison.Ordinal);
        Assert.Contains(realm.File("missing"), failure.Message, StringComparison.Ordinal);
    }

    [Fact, Trait("server", "Quoll")]
    public async Task The_replay_cache_is_in_the_data_directory()
    {
        await using var server = await StartUnderAsync(environment =>
        {
            environment.Remove("KRB5RCACHENAME");
            environment.Remove("KRB5RCACHEDIR");
            environment["TMPDIR"] = realm.File("missing");
        });

        Assert.Contains("sasl: " + Alice, await QuollAsync(server, "whoami", "--auth", "kerberos"));
        Assert.NotEqual(0, new FileInfo(Path.Combine(server.DataDirectory, "kerberos.rcache")).Length);
    }

    [Fact, Trait("server", "Quoll")]
    public async Task A_server_starts_and_accepts_tickets_although_it_cannot_reach_the_key_server()
    {
        var settings = $"[libdefaults]\ndefault_realm = {TestRealm.Name}\ndns_lookup_kdc = false\ndns_canonicalize_hostname = false\n";

        await using var server = await StartUnderAsync(environment => environment["KRB5_CONFIG"] = realm.Write("alone.conf", settings));

        await server.UntilSaidAsync("a trial login with these credentials failed");
        Assert.Contains("sasl: " + Alice, await QuollAsync(server, "whoami", "--auth", "kerberos"));
    }

    [Fact, Trait("server", "Quoll")]
    public async Task A_client_logs_in_once_the_key_server_is_back()
    {
        await using var server = await StartAsync(ServerKind.Quoll, "");
        using var broken = new TcpListener(IPAddress.Loopback, 0);
        broken.Start();
        var working = await File.ReadAllTextAsync(realm.File("krb5.conf"));
        var file = realm.Write("outage.conf", Regex.Replace(working, @"127\.0\.0\.1:\d+", $"{broken.LocalEndpoint}"));
        var login = realm.Write("outage.jaas", $"Client {{ {realm.ModuleOf("alice")} }};");
        using var client = Start(
            "env", $"KRB5_CONFIG={file}", ServerCommand.QuollProgram, "whoami", "--server", Address(server),
            "--client-configuration", realm.Write("outage.cfg", $"java.security.auth.login.config={login}"));

        // One login asks the key server several times.
        for (var i = 0; i < 5; i++)
            (await broken.AcceptSocketAsync().WaitAsync(TimeSpan.FromSeconds(30))).Dispose();
        broken.Stop();
        File.Move(realm.Write("repaired.conf", working), file, overwrite: true);

        Assert.Contains("sasl: " + Alice, await client.FinishAsync());
    }

    private static void RequireKazoo()
    {
        Prerequisites.Require(Array.ConvertAll(["kazoo", "puresasl"], Prerequisites.PythonPackage));
        var modules = Directory.EnumerateFiles(Prerequisites.PythonPackage("."), "kerberos.*");
        Assert.SkipUnless(modules.Any(), "this machine lacks Python's module kerberos");
    }

    private Task<ServerProcess> StartUnderAsync(Action<Dictionary<string, string>> change)
    {
        var file = realm.Write($"server{Guid.NewGuid()}.jaas", $"Server {{ {realm.ModuleOf("zookeeper/localhost")} }};");
        var environment = realm.Environment;
        change(environment);
        return ServerProcess.StartAsync(ServerKind.Quoll, environment, [Provider, $"java.security.auth.login.config={file}"]);
    }

    /// <summary>Writes the settings of a client that uses the tickets in a cache, by default those of Alice.</summary>
    private string LoginWith(string? cache, string more = "")
    {
        var option = cache is null ? "" : $"ticketCache=\"{cache}\"";
        var (login, settings) = ($"{Guid.NewGuid()}.jaas", $"{Guid.NewGuid()}.cfg");
        realm.Write(login, $"Client {{ com.sun.security.auth.module.Krb5LoginModule required {option}; }};");
        return realm.Write(settings, $"java.security.auth.login.config={realm.File(login)}\n{more}\n");
    }

    private static string Address(ServerProcess server) => $"localhost:{server.Port}";

    private Task<ServerProcess> StartAsync(ServerKind kind, string modules, params string[] settings) =>
        StartWithAsync(kind, realm.ModuleOf("zookeeper/localhost") + modules, settings);

    private Task<ServerProcess> StartWithAsync(ServerKind kind, string modules, params string[] settings)
    {
        var file = realm.Write($"server{Guid.NewGuid()}.jaas", $"Server {{ {modules} }};");
        var flags = $"{realm.JavaFlag} -Djava.security.auth.login.config={file}";
        var environment = realm.Environment;
        (environment["JDK_JAVA_OPTIONS"], environment["SERVER_JVMFLAGS"]) = (flags, flags);
        return ServerProcess.StartAsync(kind, environment, [Provider, .. settings]);
    }

    private async Task<string[]> QuollAsync(ServerProcess server, params string[] command)
    {
        using var program = Start(
            "/bin/sh", ["-c", "exec \"$0\" \"$@\" 2>&1", ServerCommand.QuollProgram, .. command, "--server", Address(server)]);
        await program.EndAsync();
        return [.. program.Said];
    }

    private ClientProgram Start(string program, params string[] arguments)
    {
        var start = new ProcessStartInfo(program, arguments);
        foreach (var (name, value) in realm.Environment)
            start.Environment[name] = value;
        return ClientProgram.Start(start);
    }
}

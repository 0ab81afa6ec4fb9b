using System.Text.Json;
using Quoll.Client;
using Quoll.Interop.Admin;
using Quoll.Interop.Clients;
using Quoll.Interop.Ensembles;
using Quoll.Interop.Servers;
using Quoll.Interop.Shell;
using Quoll.Protocol;
using static Quoll.Interop.Config.Observations;

namespace Quoll.Interop.Config;

/// <summary><c>quoll reload</c> and SIGHUP.</summary>
[Trait("server", "Quoll")]
public sealed class ReloadTests : IDisposable
{
    private const string Module = "org.apache.zookeeper.server.auth.DigestLoginModule required";
    private readonly TempDirectory _files = new();

    public void Dispose() => _files.Dispose();

    [Fact]
    public async Task Limits_and_the_whitelist_change_while_clients_stay_connected()
    {
        await using var server = await StartAsync(["4lw.commands.whitelist=srvr", .. LastingSessions]);
        using var client = await RawClient.OpenAsync(server.Port);

        var said = await ReloadAsync(server, "4lw.commands.whitelist=conf", "minSessionTimeout=444444", "tickTime=9");

        string[] expected =
        [
            $"reloaded {server.ConfigFile}: 2 changed, 1 waiting for a restart",
            "changed: 4lw.commands.whitelist: srvr -> conf", "changed: minSessionTimeout: 600000 -> 444444",
            "needs a restart: tickTime: 500 -> 9",
        ];
        Assert.Equal(expected, said);
        Assert.Matches("tickTime=500\n.*\nminSessionTimeout=444444\n", await server.AskAsync("conf"));
        using var later = await RawClient.OpenAsync(server.Port);
        Assert.Equal(444_444, later.Timeout);
        Assert.Contains(expected[^1], await ReloadAsync(server, "maxClientCnxns=1", "treeSizeLimitInKb=50"));
        Assert.Null(await TryOpenAsync(server));
        Assert.Equal(ErrorCode.SystemError, (await client.CreateAsync("/a", new byte[100_000])).Error);
        Assert.Empty(Directory.GetFiles(server.VersionDirectory, "quoll.reload*"));
    }

    [Fact]
    public async Task The_command_fails_unless_the_server_confirms()
    {
        await using var server = await StartAsync();
        server.Configure(["maxClientCnxns=7", "snapCount=many"]);
        await AssertFailsAsync("snapCount=many: expected", server.ConfigFile);
        await File.WriteAllTextAsync(server.ConfigFile, "", TestContext.Current.CancellationToken);
        await AssertFailsAsync("dataDir is missing", server.ConfigFile);
        await AssertFailsAsync("did not reload", "--data", server.DataDirectory);
        Assert.Contains("maxClientCnxns=0", await server.AskAsync("conf"), StringComparison.Ordinal);

        server.Configure([]);
        await AssertFailsAsync("does not work over the network", server.ConfigFile, "--server", server.Address);
        server.Suspend();
        await AssertFailsAsync("has not confirmed", server.ConfigFile, "--wait", "100ms");
        Assert.Empty(Directory.GetFiles(server.VersionDirectory, "quoll.reload*"));
        server.Kill();
        await AssertFailsAsync("No Quoll server is using", server.ConfigFile);

        async Task AssertFailsAsync(string why, params string[] arguments)
        {
            var (code, printed) = await new QuollShell(server.Address).RunAsync(["reload", .. arguments]);
            Assert.NotEqual(0, code);
            Assert.Contains(why, string.Join('\n', printed), StringComparison.Ordinal);
        }
    }

    [Fact]
    [Keys("logLevel")]
    public async Task SIGHUP_logs_its_result_at_any_level_and_changes_the_level()
    {
        await using var server = await StartAsync("logLevel=Critical");
        server.Configure(["logLevel=loud"]);
        server.HangUp();
        await server.UntilSaidAsync("logLevel=loud: expected");
        Assert.DoesNotContain("info:", server.WholeOutput, StringComparison.Ordinal);

        server.Configure(["logLevel=debug"]);
        server.HangUp();

        await server.UntilSaidAsync("changed: logLevel: Critical -> Debug");
        using var client = await RawClient.OpenAsync(server.Port);
        await server.UntilSaidAsync($"session 0x{client.SessionId:x} created");
    }

    /// <summary>The start waits for its JAAS file, which is a named pipe.</summary>
    [Theory]
    [InlineData("env")]
    [InlineData("nohup")]
    public async Task SIGHUP_during_the_start_reloads_after_it(string starter)
    {
        var jaas = _files.File("jaas.conf");
        using (var mkfifo = ClientProgram.Start("mkfifo", jaas))
            await mkfifo.FinishAsync();
        await using var files = ServerProcess.Create(ServerKind.Quoll);
        files.Configure([$"java.security.auth.login.config={jaas}"]);
        using var server = ClientProgram.Start(starter, ServerCommand.QuollProgram, "serve", files.ConfigFile);

        var opening = Task.Run(() => new FileStream(jaas, FileMode.Open, FileAccess.Write, FileShare.ReadWrite));
        await using (await opening.WaitAsync(WaitTimeout, TestContext.Current.CancellationToken))
        {
            files.Configure(["maxCnxns=7"]);
            server.HangUp();
        }

        await server.ExpectAsync(line => line.EndsWith("maxCnxns: 0 -> 7", StringComparison.Ordinal), "the reload");
    }

    [Fact]
    public async Task Changed_users_lose_their_connections_and_their_sign_ins()
    {
        var port = LoopbackPorts.Free();
        await using var server = await StartAsync(
            [Jaas("secret"), "admin.enableServer=true", $"admin.serverPort={port}", .. LastingSessions]);
        using var web = new WebCaller(port);
        using var super = await RawClient.OpenAsync(server.Port);
        await LogInAsync(super, "super:secret");
        await using var ann = await ConnectAsync(server, "ann", "secret");
        await using var bob = await ConnectAsync(server, "bob", "secret");
        string[] tokens = [await SignInAsync("ann"), await SignInAsync("bob"), await SignInAsync("super")];

        var said = await ReloadAsync(server, Jaas("hunter2"), "DigestAuthenticationProvider.superDigest=super:AAAA");

        Assert.Equal("closed connections of removed or changed users: 2", said[^1]);
        Assert.DoesNotMatch("hunter2|AAAA", string.Concat(said) + server.WholeOutput);
        Assert.Null(await super.ReadFrameAsync());
        await Assert.ThrowsAnyAsync<ZooKeeperException>(async () => await bob.WhoAmIAsync());
        await ann.WhoAmIAsync();
        await using var renewed = await ConnectAsync(server, "bob", "hunter2");
        var statuses = await Task.WhenAll(tokens.Select(token => web.StatusAsync("/api/v1/znodes/", token)));
        Assert.Equal([200, 401, 401], statuses);
        Assert.Equal(200, await web.StatusAsync("/api/v1/znodes/", "sasl bob:hunter2"));

        async Task<string> SignInAsync(string user)
        {
            var body = $$"""{"user":"{{user}}","password":"secret"}""";
            var (_, answer) = await web.AskAsync("/api/v1/sign-in", null, "POST", body);
            return $"token {JsonElement.Parse(answer).GetProperty("token")}";
        }
    }

    [Fact]
    public async Task Purging_begins_when_a_reload_turns_it_on()
    {
        await using var server = await StartAsync("autopurge.purgeInterval=0", "snapCount=2");
        using var client = await RawClient.OpenAsync(server.Port);
        await Deadline.UntilAsync(WaitTimeout, "eight snapshots", async () =>
            (await client.CreateAsync("/n", [], flags: 2)).Error == 0 && Snapshots() >= 8);

        await ReloadAsync(server, "autopurge.purgeInterval=100d", "autopurge.snapRetainCount=5");

        await server.UntilAsync("it purges", () => Snapshots() is 5 or 6);

        int Snapshots() => Directory.GetFiles(server.VersionDirectory, "snapshot.*").Length;
    }

    [Fact]
    public async Task A_reload_needs_no_quorum_and_outlives_elections_and_a_reconfig()
    {
        await using var ensemble = await EnsembleRun.StartAsync(
            EnsemblePlan.Of(3, "reconfigEnabled=true", "skipACL=yes") with { NamesClientPorts = true });
        var (server, others) = (ensemble.Servers[0], ensemble.Servers.Skip(1).ToList());
        others.ForEach(other => other.Kill());
        await ensemble.UntilNotServingAsync(server);

        Assert.Matches("1 changed, 0 waiting", (await ReloadAsync(server, "maxSessionTimeout=23456"))[0]);

        others.ForEach(other => other.Begin());
        await ensemble.AgreeAsync();
        await new QuollShell(server.Address).DoAsync("reconfig", "-remove", "3");
        await server.UntilAsync("it rewrites its file", () =>
            File.ReadAllText(server.ConfigFile).Contains("dynamicConfigFile", StringComparison.Ordinal));
        using var client = await Deadline.PollAsync(WaitTimeout, "a session", () => TryOpenAsync(server));
        Assert.Equal(23_456, client.Timeout);
        var said = await new QuollShell(server.Address).DoAsync("reload", server.ConfigFile);
        Assert.Matches("0 changed, 0 waiting", string.Join('\n', said));
    }

    private static ValueTask<ZooKeeperClient> ConnectAsync(ServerProcess server, string user, string password) =>
        ZooKeeperClient.ConnectAsync(new ZooKeeperClientOptions
        {
            ConnectionString = server.Address,
            Credentials = [Credential.Sasl(user, password)],
        });

    private string Jaas(string bobsPassword)
    {
        var path = _files.File("jaas.conf");
        File.WriteAllText(path, $$"""Server { {{Module}} user_ann="secret" user_bob="{{bobsPassword}}"; };""");
        return $"java.security.auth.login.config={path}";
    }
}

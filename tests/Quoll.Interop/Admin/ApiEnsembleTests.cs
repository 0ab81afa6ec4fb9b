using System.Net.NetworkInformation;
using System.Text.Json;
using Quoll.Client;
using Quoll.Interop.Ensembles;
using Quoll.Interop.Servers;
using Quoll.Protocol;
using Quoll.Recipes;

namespace Quoll.Interop.Admin;

/// <summary>One server's API tells what the other servers know, and names those that it cannot ask.</summary>
[Trait("server", "Quoll")]
public sealed class ApiEnsembleTests : IAsyncLifetime
{
    private readonly int[] _ports = [LoopbackPorts.Free(), LoopbackPorts.Free()];
    private EnsembleRun _ensemble = null!;
    private ApiPort _api = null!;

    private ServerProcess Second => _ensemble.Servers[1];

    private ServerProcess WithoutConsole => _ensemble.Servers[2];

    public async ValueTask InitializeAsync()
    {
        _api = new ApiPort(_ports[0]);
        _ensemble = await EnsembleRun.StartAsync(new EnsemblePlan(ServerKind.Quoll, ServerKind.Quoll, ServerKind.Quoll)
        {
            Leader = 3,
            NamesClientPorts = true,
            Settings = ["4lw.commands.whitelist=srvr", "vault.token=hunter2"],
            OwnSettings = number =>
                number == 3 ? [] : ["admin.enableServer=true", $"admin.serverPort={_ports[number - 1]}", $"maxCnxns={number}00"],
        });
    }

    public async ValueTask DisposeAsync()
    {
        _api.Dispose();
        await _ensemble.DisposeAsync();
    }

    [Fact]
    public async Task Sessions_recipes_and_changes_name_a_client_of_another_server()
    {
        await using var client = await ZooKeeperClient.ConnectAsync(Second.Address);
        await using var held = await new DistributedLock(client, "/report").AcquireAsync();

        var session = await FindAsync("sessions", "sessions", each => each.GetProperty("says").GetArrayLength() > 0);
        Assert.Equal(($"0x{client.Session!.Id:x}", Second.Address), (Text(session, "id"), Text(session, "server")));
        var recipe = await FindAsync("recipes", "recipes", each => Text(each.GetProperty("members")[0], "server") == Second.Address);
        Assert.Equal(Text(session, "client"), Text(recipe.GetProperty("members")[0], "client"));
        Assert.Equal($"0x{held.FencingToken:x}", Text(recipe.GetProperty("members")[0], "czxid"));
        await FindAsync("changes?below=/report", "changes", each => Text(each, "client") == Text(session, "client"));
        await UntilUnaskedAsync(
            WithoutConsole,
            "with the web console disabled, it answers only the superuser and users with all permissions on /");
    }

    [Fact]
    public async Task Settings_of_other_servers_come_without_secrets_and_without_unknown_keys()
    {
        var other = await FindAsync("ensemble", "servers", each => Text(each, "server") == Second.Address);

        var settings = other.GetProperty("settings").EnumerateArray().ToDictionary(each => Text(each, "key")!, each => Text(each, "value"));
        Assert.Equal(("200", "set"), (settings["maxCnxns"], settings["DigestAuthenticationProvider.superDigest"]));
        Assert.DoesNotContain("hunter2", $"{other}", StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_identity_of_a_user_does_not_travel_to_other_servers()
    {
        await using var client = await ZooKeeperClient.ConnectAsync(Second.Address);
        await client.SetAclAsync("/", [new AclEntry(Permissions.All, "digest", "ann:K9oyZ1vl5+2n+5q0bRXbJLJeZjM=")]);
        _api.User = $"digest super:{ServerProcess.SuperPassword}";

        var unasked = await UntilUnaskedAsync(
            Second, "not everyone may read the root znode, and a console does not pass on your name");
        Assert.Equal($"http://127.0.0.1:{_ports[1]}", Text(unasked, "console"));
    }

    [Fact]
    public async Task A_silent_server_is_named_and_is_asked_again_when_it_is_back()
    {
        Second.Suspend();
        await UntilUnaskedAsync(Second, "it accepted the connection, but timed out after 2 s");
        var queued = QueuedAt(Second);
        for (var look = 0; look < 3; look++)
            await UntilUnaskedAsync(Second, "it accepted the connection, but timed out after 2 s");

        // A question ends after 30 s, so a slow machine may have asked one more.
        Assert.InRange(QueuedAt(Second), 1, queued + 1);
        Second.Resume();

        await FindAsync("ensemble", "servers", each => Text(each, "server") == Second.Address);
    }

    [Fact]
    public async Task Events_tell_of_a_lost_leader_on_each_server_that_lost_it()
    {
        var leader = WithoutConsole;
        await FindAsync("events", "events", each => (Text(each, "server"), Text(each, "text")) == (leader.Address, "became the leader"));
        leader.Kill();

        foreach (var server in _ensemble.Running)
        {
            await FindAsync("events", "events", each => Text(each, "server") == server.Address
                && Text(each, "text")!.StartsWith($"lost server {_ensemble.NumberOf(leader)}: ", StringComparison.Ordinal));
        }

        await UntilUnaskedAsync(leader, "Connection refused");
        await FindAsync("events", "events", each => Text(each, "server") == leader.Address);
    }

    [Fact]
    public async Task A_server_tells_its_events_only_to_members_unless_the_whitelist_allows_it()
    {
        await using var alone = await ServerProcess.StartAsync(ServerKind.Quoll, "4lw.commands.whitelist=srvr");

        Assert.Equal("cnsl is not executed because it is not in the whitelist.\n", await alone.AskAsync("cnsl"));
        Assert.Contains("\"started\"", await Second.AskAsync("cnsl"), StringComparison.Ordinal);
    }

    private static string? Text(JsonElement element, string name) => element.GetProperty(name).GetString();

    private Task<JsonElement> UntilUnaskedAsync(ServerProcess server, string why) =>
        FindAsync("sessions", "unasked", each => (Text(each, "server"), Text(each, "why")) == (server.Address, why));

    // On a busy machine, another server may miss its time to answer.
    private async Task<JsonElement> FindAsync(string question, string list, Func<JsonElement, bool> isWanted)
    {
        JsonElement answer = default;
        await Deadline.UntilAsync(
            TimeSpan.FromMinutes(1), $"the entry in {question}",
            async () => (answer = await _api.GetAsync(question)).GetProperty(list).EnumerateArray().Any(isWanted), () => $"{answer}");
        return answer.GetProperty(list).EnumerateArray().First(isWanted);
    }

    // A paused server accepts no connection, so each one that its port has ever got is still listed.
    private static int QueuedAt(ServerProcess server) => IPGlobalProperties.GetIPGlobalProperties()
        .GetActiveTcpConnections()
        .Count(each => each.LocalEndPoint.Port == server.Port && each.State != TcpState.TimeWait);
}

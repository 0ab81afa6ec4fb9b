using System.Globalization;
using System.Text.Json;
using System.Text.RegularExpressions;
using Quoll.Client;
using Quoll.Interop.Recipes;
using Quoll.Interop.Servers;

namespace Quoll.Interop.Shell;

/// <summary>Commands that look at the servers: status, top, sessions and bench.</summary>
public sealed class ServerCommandTests(RecipeServers servers)
{
    [Theory]
    [EachServer]
    public async Task Servers_and_their_clients_are_shown(ServerKind kind)
    {
        await using var client = await servers.ConnectAsync(kind, await servers.CreateRootAsync(kind, "top"));
        var shell = new QuollShell(await servers.AddressesAsync(kind));
        var sessions = await shell.DoAsync("sessions");
        Assert.StartsWith("session ", sessions[0], StringComparison.Ordinal);
        Assert.Single(sessions, line => line.StartsWith($"0x{client.Session!.Id:x} ", StringComparison.Ordinal));
        var looks = await shell.DoAsync("top", "-n", "2", "--every", "0.1", "-o", "json");
        Assert.Equal(2, looks.Length);
        using var look = JsonDocument.Parse(looks[1]);
        var known = look.RootElement.GetProperty("servers").EnumerateArray().ToList();
        Assert.Equal(kind == ServerKind.Quoll ? 3 : 1, known.Count);
        Assert.All(known, server => Assert.True(server.GetProperty("requestsPerSecond").GetDouble() >= 0));
        Assert.Contains(
            look.RootElement.GetProperty("clients").EnumerateArray(),
            each => each.GetProperty("fields").TryGetProperty("sid", out var sid) && sid.GetString() == $"0x{client.Session!.Id:x}");
    }

    [Theory]
    [EachServer]
    public async Task Doctor_and_health_say_whether_servers_work(ServerKind kind)
    {
        // The shared server of Apache has a Java flag, which doctor reports as a fault.
        await using var own = kind == ServerKind.Apache ? await ServerProcess.StartAsync(kind) : null;
        var server = own ?? await servers.ServerAsync(kind);
        var shell = new QuollShell(server.Address);
        var findings = await shell.DoAsync("doctor", server.ConfigFile);
        Assert.Contains($"ok       {server.ConfigFile} is valid", findings);
        AssertVerdictFitsTime(Assert.Single(findings, line => line.Contains($" A write to {server.DataDirectory} ")));
        Assert.Contains((await shell.DoAsync("health", "--ready"))[0], new[] { "standalone", "leader", "follower" });

        var (_, changed) = await shell.RunAsync("doctor", server.ConfigFile, "--set", "tickTime=soon");
        Assert.Matches("^fault .*tickTime.*soon", changed[0]);

        var nobody = new QuollShell($"127.0.0.1:{LoopbackPorts.Free()}");
        var (code, printed) = await nobody.RunAsync("doctor");
        Assert.Equal(1, code);
        Assert.StartsWith($"fault    {nobody.Address} does not answer: ", printed[0], StringComparison.Ordinal);
        Assert.Equal(1, (await nobody.RunAsync("health")).Code);
    }

    [Theory]
    [InlineData("top -n 1")]
    [InlineData("top -n 2 --every 0.1 -o json")]
    [InlineData("status")]
    [InlineData("sessions")]
    public async Task A_view_of_the_servers_fails_if_none_of_them_answers(string command) =>
        Assert.Equal(1, (await new QuollShell($"127.0.0.1:{LoopbackPorts.Free()}").RunAsync(command.Split(' '))).Code);

    [Fact]
    public async Task A_server_that_does_not_list_its_clients_is_reported()
    {
        await using var server = await ServerProcess.StartAsync(ServerKind.Quoll, "4lw.commands.whitelist=srvr");
        var shell = new QuollShell(server.Address);
        var (code, printed) = await shell.RunAsync("sessions");
        Assert.Equal(1, code);
        Assert.Matches("does not list its clients: .*console disabled.*cons is not in", Assert.Single(printed));
        var top = await shell.DoAsync("top", "-n", "1");
        Assert.Equal("1 of 1 serve", top[0]);
        Assert.Contains(printed[0], top);

        Assert.Equal(1, (await shell.RunAsync("sessions", "--auth", "digest:super:wrong")).Code);
        await using var client = await ZooKeeperClient.ConnectAsync(server.Address);
        var own = await shell.DoAsync("sessions", "--auth", $"digest:super:{ServerProcess.SuperPassword}");
        Assert.StartsWith($"0x{client.Session!.Id:x} ", Assert.Single(own[1..]), StringComparison.Ordinal);
    }

    [Theory]
    [EachServer]
    public async Task Load_that_is_interrupted_leaves_nothing_behind(ServerKind kind)
    {
        var shell = new QuollShell(await servers.AddressesAsync(kind) + await servers.CreateRootAsync(kind, "bench"));
        using var bench = shell.Start("bench", "create", "--seconds", "1000", "--sessions", "2");
        await Deadline.UntilAsync(
            TimeSpan.FromMinutes(3), "load",
            async () => (await shell.DoAsync("getAllChildrenNumber", "/"))[0].Length > 4);
        bench.Interrupt();
        Assert.Equal(130, await bench.EndAsync());
        Assert.Equal(["[]"], await shell.DoAsync("ls", "/"));
    }

    private static JsonElement Parse(string line)
    {
        using var document = JsonDocument.Parse(line);
        return document.RootElement.Clone();
    }

    // Other tests share the disk. A time that is printed as the limit may have been rounded from either side.
    private static void AssertVerdictFitsTime(string finding)
    {
        var time = double.Parse(Regex.Match(finding, @" takes (\S+) ms").Groups[1].Value, CultureInfo.InvariantCulture);
        Assert.Matches(time switch { < 20 => "^ok ", > 20 => "^warning ", _ => "^(ok|warning) " }, finding);
    }
}

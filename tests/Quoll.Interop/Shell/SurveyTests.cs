using System.Net;
using System.Text.Json;
using Quoll.Interop.Ensembles;
using Quoll.Interop.Servers;

namespace Quoll.Interop.Shell;

/// <summary><c>status</c>, <c>top</c> and <c>doctor</c> find an ensemble from one address.</summary>
[Trait("server", "Quoll")]
public sealed class SurveyTests
{
    private static readonly string[][] Tools = [["status"], ["top", "-n", "1"], ["doctor"]];

    [Fact]
    public async Task All_tools_name_the_programs_the_dead_and_the_lost_quorum()
    {
        var plan = new EnsemblePlan(ServerKind.Quoll, ServerKind.Quoll, ServerKind.Apache)
        {
            NamesClientPorts = true,
            Settings = ["4lw.commands.whitelist=srvr"],
        };
        await using var ensemble = await EnsembleRun.StartAsync(plan);
        var (first, second, apache) = (ensemble.Servers[0], ensemble.Servers[1], ensemble.Servers[2]);
        await UntilAsync(
            $"localhost:{apache.Port}", ["status"], "can lose one more", $@"{apache.Port} +\w+ +3\.8\.",
            $@"{first.Address} +\w+ +quoll-\d", $@"{second.Address} +\w+ +quoll-\d");

        apache.Kill();
        foreach (var tool in Tools)
            await UntilAsync(first.Address, tool, "the quorum is lost", $"{apache.Address} does not answer");
        await new QuollShell(first.Address).DoAsync("doctor");
        Assert.Equal(1, (await new QuollShell(first.Address).RunAsync("doctor", "--all")).Code);
        Assert.Equal(1, (await new QuollShell(ensemble.Addresses).RunAsync("doctor")).Code);

        second.Kill();
        foreach (var tool in Tools)
        {
            var printed = await UntilAsync(
                first.Address, tool, "No quorum.* 1 of 3 voters", $"{second.Address} does not answer");
            Assert.DoesNotContain("whitelist", printed, StringComparison.Ordinal);
        }

        var (code, lines) = await new QuollShell(first.Address).RunAsync("status", "--all");
        Assert.Equal((1, 1), (code, (await new QuollShell(first.Address).RunAsync("sessions")).Code));
        Assert.All(lines, line => Assert.InRange(line.Length, 0, 80));
    }

    [Fact]
    public async Task The_leader_tells_of_members_whose_addresses_are_unknown_and_scripts_get_the_named_servers()
    {
        await using var ensemble = await EnsembleRun.StartAsync(
            new EnsemblePlan(ServerKind.Quoll, ServerKind.Quoll, ServerKind.Quoll) { Leader = 3 });
        var (follower, leader) = (ensemble.Servers[0], ensemble.Servers[2]);
        await UntilAsync(follower.Address, ["status"], "this view is partial", "server 2 +unknown");
        await UntilAsync(leader.Address, ["status"], "this view is partial", "server 1 +follower");

        // collectd reads only this much.
        var seen = (await leader.AskAsync("mntr"))[..4095];
        foreach (var key in (string[])["synced_followers", "min_proposal_size", "max_file_descriptor_count"])
            Assert.Matches($@"\nzk_{key}\t.+\n", seen);

        var shell = new QuollShell(leader.Address);
        Assert.Equal(1, JsonElement.Parse((await shell.DoAsync("status", "-o", "json"))[0]).GetArrayLength());
        Assert.Equal(3, JsonElement.Parse((await shell.DoAsync("status", "--all", "-o", "json"))[0]).GetArrayLength());

        follower.Kill();
        await UntilAsync(
            leader.Address, ["doctor"],
            "server 1 does not answer: it may be down, since the leader does not list it as synced");
        await UntilAsync(ensemble.Addresses, ["top", "-n", "1"], "^2 of 3 serve", "the quorum is lost");
    }

    [Fact]
    public async Task Servers_that_refuse_their_numbers_are_found_from_an_address_that_no_line_has()
    {
        var port = LoopbackPorts.Free();
        await using var ensemble = await EnsembleRun.StartAsync(Classic(_ => port));
        await using var relays = new RelaySet();
        var aliases = ensemble.Servers.Select(server => $"127.0.0.1:{relays.To(server.EndPoint)}").ToList();

        await UntilAsync(
            $"{ensemble.Servers[1].Address},{aliases[2]}", ["top", "-n", "1", "--all"], "^3 of 3 serve", "lose one");
        foreach (var server in ensemble.Servers)
        {
            await UntilAsync(server.Address, ["status", "--can-stop", "1"], "^Server 1 can stop");
            await UntilAsync(server.Address, ["leader"], "^Server . leads");
        }

        using (var guide = new QuollShell(ensemble.Servers[0].Address).Start("replace"))
            await guide.ExpectAsync(line => line.StartsWith("3 of 3: stop 127.0.8.3:", StringComparison.Ordinal));

        ensemble.Servers[1].Kill();
        ensemble.Servers[2].Kill();
        await UntilAsync(aliases[0], ["status"], "1 of 3 voters answered", @"127\.0\.8\.2", @"127\.0\.8\.3");
    }

    [Fact]
    public async Task A_wrong_guess_of_a_port_makes_a_member_neither_dead_nor_alive()
    {
        var port = LoopbackPorts.Free();
        await using var ensemble = await EnsembleRun.StartAsync(Classic(id => id == 1 ? port : null));
        await using var other = await EnsembleRun.StartAsync(Classic(id => id == 3 ? port : null));
        var first = ensemble.Servers[0].Address;

        await UntilAsync(
            first, ["top", "-n", "1", "--all"], "^1 of 1 serve.*2 more unknown", "is partial", "another ensemble");
        await UntilAsync(first, ["status", "--can-stop", "2"], "^Do not stop");
        await UntilAsync(first, ["replace"], "name each of them in --server");
    }

    [Fact]
    public async Task Only_those_who_may_read_the_configuration_get_the_members()
    {
        const string Refusal = "permission denied to list the ensemble's members\n";
        await using var ensemble = await EnsembleRun.StartAsync(EnsemblePlan.Of(3));
        await using var closed = await ServerProcess.StartAsync(
            ServerKind.Quoll, "enforce.auth.enabled=true", "enforce.auth.schemes=digest");
        var server = ensemble.Servers[0];
        Assert.Matches("server.3=", await server.AskAsync("view member\n"));

        await new QuollShell(server.Address).DoAsync(
            "setAcl", "/zookeeper/config", "ip:10.0.0.1:r", "--auth", $"digest:super:{ServerProcess.SuperPassword}");

        Assert.Equal(Refusal, await server.AskAsync("view member\n"));
        Assert.Equal(Refusal, await closed.AskAsync("view member\n"));
    }

    // Each server has a host of its own, which is not that of the tools, and the lines have no ports for clients.
    private static EnsemblePlan Classic(Func<int, int?> portOf) =>
        new(ServerKind.Quoll, ServerKind.Quoll, ServerKind.Apache)
        {
            Places = id => new ServerPlace(IPAddress.Parse($"127.0.8.{id}")) { Port = portOf(id) },
            Settings = ["4lw.commands.whitelist=srvr"],
        };

    // The servers need time to notice a loss.
    private static async Task<string> UntilAsync(string servers, string[] command, params string[] patterns)
    {
        var printed = "";
        await Deadline.UntilAsync(TimeSpan.FromMinutes(1), string.Join(" and ", patterns), async () =>
        {
            printed = string.Join('\n', (await new QuollShell(servers).RunAsync(command)).Printed);
            return patterns.All(pattern => System.Text.RegularExpressions.Regex.IsMatch(printed, pattern));
        }, () => printed);
        return printed;
    }
}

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

        second.Kill();
        foreach (var tool in Tools)
        {
            var printed = await UntilAsync(
                first.Address, tool, "No quorum.* 1 of 3 voters", $"{second.Address} does not answer");
            Assert.DoesNotContain("whitelist", printed, StringComparison.Ordinal);
        }

        var (code, lines) = await new QuollShell(first.Address).RunAsync("status");
        Assert.Equal(1, code);
        Assert.All(lines, line => Assert.InRange(line.Length, 0, 80));
    }

    [Fact]
    public async Task The_leader_tells_of_members_whose_addresses_are_unknown_and_scripts_get_the_named_servers()
    {
        await using var ensemble = await EnsembleRun.StartAsync(
            new EnsemblePlan(ServerKind.Quoll, ServerKind.Quoll, ServerKind.Quoll) { Leader = 3 });
        var (follower, leader) = (ensemble.Servers[0], ensemble.Servers[2]);
        await UntilAsync(follower.Address, ["status"], "this view is partial", "server 2 +unknown");
        await UntilAsync(leader.Address, ["status"], "can lose one more", "server 1 +follower");

        var shell = new QuollShell(leader.Address);
        Assert.Equal(1, JsonElement.Parse((await shell.DoAsync("status", "-o", "json"))[0]).GetArrayLength());
        Assert.Equal(3, JsonElement.Parse((await shell.DoAsync("status", "--all", "-o", "json"))[0]).GetArrayLength());

        follower.Kill();
        await UntilAsync(leader.Address, ["doctor"], "server 1 does not answer: it is not in sync with the leader");
        await UntilAsync(ensemble.Addresses, ["top", "-n", "1"], "^2 of 3 serve", "the quorum is lost");
    }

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

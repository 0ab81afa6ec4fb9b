using System.Text.RegularExpressions;
using Quoll.Interop.Security;
using Quoll.Interop.Servers;

namespace Quoll.Interop.Members;

/// <summary>The commands on an ensemble of <c>quoll init</c> whose servers disagree about its members.</summary>
[Trait("server", "Quoll")]
public sealed class FormerMemberTests : IAsyncDisposable
{
    private readonly InitEnsemble _ensemble = new();

    private ServerProcess[] Servers => _ensemble.Servers;

    public ValueTask DisposeAsync() => _ensemble.DisposeAsync();

    [Fact]
    public async Task Doctor_advises_starting_a_member_but_not_a_server_that_the_survivor_has_dropped()
    {
        await _ensemble.StartAsync("app", InitEnsemble.Patient);
        await Servers[2].StopAsync();
        await _ensemble.LeaderAsync();
        var member = await AsAdminAsync("! quoll doctor");
        Assert.Matches($"{Servers[2].Address} does not answer.*\n.*and start it", member);
        Assert.Contains("Start the missing voters", member, StringComparison.Ordinal);

        await Servers[1].StopAsync();
        await Servers[0].StopAsync();
        await _ensemble.RunAsync($@"sed -i -e '$a runAlone=true' -e '/^server\.[23]=/d' {Servers[0].ConfigFile}");
        Servers[0].Begin();
        await _ensemble.LeaderAsync();

        // The last command finds the survivor through the old list in the stopped server's file.
        foreach (var command in (string[])["! quoll doctor", $"quoll doctor {Servers[2].ConfigFile} || true"])
        {
            var dropped = await AsAdminAsync(command);
            Assert.Contains("Do not start it", AdviceOnSilence(Servers[2], dropped), StringComparison.Ordinal);
            Assert.DoesNotMatch("and start it|Start the missing", dropped);
        }
    }

    [Fact]
    public async Task Doctor_does_not_advise_a_second_returning_server_while_the_first_has_a_conflict()
    {
        await _ensemble.StartAsync("app", "tickTime=500");
        await Servers[0].StopAsync();
        await _ensemble.LeaderAsync();
        await AsAdminAsync("quoll create /missed");
        await Servers[1].StopAsync();
        await Servers[2].StopAsync();
        await _ensemble.RunAsync(
            $@"sed -i -e '$a runAlone=true' -e 's/^server\.[23]=/#lost &/' {Servers[0].ConfigFile}");
        Servers[0].Begin();
        await _ensemble.LeaderAsync();
        await AsAdminAsync("quoll create /later");
        await Servers[0].StopAsync();
        await _ensemble.RunAsync($"sed -i 's/^#lost //' {Servers[0].ConfigFile}");

        Servers[0].Begin();
        await UntilAdvisedAsync("If you are bringing servers back");
        Servers[1].Begin();
        await UntilAdvisedAsync("Do not start it yet");

        Task UntilAdvisedAsync(string expected)
        {
            var printed = "";
            return Deadline.UntilAsync(TimeSpan.FromMinutes(2), expected, async () =>
            {
                printed = await AsAdminAsync("quoll doctor || true");
                var advice = AdviceOnSilence(Servers[2], printed);
                if (printed.Contains("No quorum", StringComparison.Ordinal))
                    Assert.Matches("^(If you are bringing servers back|Do not start it yet)", advice);
                return advice.StartsWith(expected, StringComparison.Ordinal);
            }, () => printed);
        }
    }

    [Fact]
    public async Task Doctor_warns_of_a_follower_whose_list_has_another_voter()
    {
        await _ensemble.StartAsync("app", InitEnsemble.Patient);
        Assert.DoesNotContain("lists differ", await AsAdminAsync("quoll doctor"), StringComparison.Ordinal);
        var leader = await _ensemble.LeaderAsync();
        var follower = Servers.First(server => server != leader);

        await follower.StopAsync();
        await File.AppendAllLinesAsync(follower.ConfigFile, [EntryOfAbsent(4)], TestContext.Current.CancellationToken);
        follower.Begin();
        await follower.UntilAsync("an answer", () => follower.ListeningPorts().Contains(follower.Port));

        await Deadline.UntilAsync(TimeSpan.FromMinutes(1), "the warning", async () => Regex.IsMatch(
            await AsAdminAsync("quoll doctor || true"),
            $"warning +The member lists differ.* servers 1, 2, 3 as .*{follower.Address} has servers 1, 2, 3, 4"));
    }

    [Fact]
    public async Task Reconfig_names_new_and_moved_voters_that_it_has_not_checked()
    {
        await _ensemble.StartAsync("app", "reconfigEnabled=true", InitEnsemble.Patient);
        var entries = await EntriesAsync();

        Assert.DoesNotContain("Warning", await DryRunAsync(entries[..2]), StringComparison.Ordinal);
        Assert.Matches(
            "Warning: server 4 at 127.0.7.4 was not checked.*\nWarning: server 5 ",
            await DryRunAsync([.. entries, EntryOfAbsent(4), EntryOfAbsent(5)]));
        var moved = await AsAdminAsync(
            $"quoll reconfig -members {entries[0]},{entries[1]},{entries[2].Replace("7.3:", "7.33:")}");
        Assert.Matches("(?s)Warning: server 3 at 127.0.7.33 was not checked.*Committed", moved);

        Task<string> DryRunAsync(string[] list) =>
            AsAdminAsync($"quoll reconfig --dry-run -members {string.Join(',', list)}");
    }

    [Fact]
    public async Task Rejoin_trusts_the_stored_members_of_a_running_server_and_warns_for_a_stopped_one()
    {
        await _ensemble.StartAsync("app", "reconfigEnabled=true", InitEnsemble.Patient);
        var entries = await EntriesAsync();
        await _ensemble.RunAsync($"grep -v '^server\\.\\|^dynamicConfigFile' {Servers[0].ConfigFile} > stale.cfg\n"
            + $"echo {entries[0]} >> stale.cfg; echo {entries[2]} >> stale.cfg");
        await AsAdminAsync($"quoll reconfig -members {entries[0]},{entries[1]}");
        await Deadline.UntilAsync(TimeSpan.FromMinutes(1), "the stored list", async () =>
            !(await File.ReadAllTextAsync($"{Servers[0].VersionDirectory}/quoll.members")).Contains("server.3"));
        Assert.Contains(
            "other servers (2)", await AsAdminAsync("! quoll rejoin stale.cfg --from 3"), StringComparison.Ordinal);

        await Servers[0].StopAsync();

        Assert.Matches(@"other servers \(2, 3\)", await AsAdminAsync("! quoll rejoin stale.cfg --from 4"));
        Assert.Matches(@"other servers \(2, 3\)", await AsAdminAsync("! quoll rejoin stale.cfg --from 1"));
        Assert.Matches("^Warning: server 3 is in stale.cfg, but not in the member list", await WarningsAsync(3));
        Assert.Matches("^Warning: server 2 is in the member list .*, but not in stale.cfg", await WarningsAsync(2));
        await _ensemble.RunAsync($"echo {entries[1]} >> stale.cfg");
        Assert.Empty(await WarningsAsync(2));

        Task<string> WarningsAsync(int from) =>
            AsAdminAsync($"quoll rejoin stale.cfg --from {from} 2>&1 > printed && grep -q 'Rejoin scheduled' printed");
    }

    [Fact]
    public async Task Doctor_names_the_file_that_keeps_an_emptied_member_from_voting()
    {
        await _ensemble.StartAsync("app", InitEnsemble.Patient);
        await Servers[0].StopAsync();
        await _ensemble.RunAsync($"cd {Servers[0].VersionDirectory}; rm snapshot.* log.*");

        Assert.Matches(
            "warning .*but no data.*\n.*delete .*quoll.members",
            await AsAdminAsync($"quoll doctor --offline {Servers[0].ConfigFile} || true"));
    }

    // Servers that are silent for the same reason share one finding.
    private static string AdviceOnSilence(ServerProcess server, string printed) => Regex.Match(
        printed, $"(?:{server.Address} does not answer|does not answer.* holds for .*{server.Address}).*\n *(.*)")
        .Groups[1].Value;

    private static string EntryOfAbsent(int id) =>
        $"server.{id}=127.0.7.{id}:{LoopbackPorts.Free()}:{LoopbackPorts.Free()}";

    private async Task<string[]> EntriesAsync() => (await AsAdminAsync("quoll config | grep ^server")).Split('\n');

    private Task<string> AsAdminAsync(string script) => _ensemble.RunAsAsync("admin", script);
}

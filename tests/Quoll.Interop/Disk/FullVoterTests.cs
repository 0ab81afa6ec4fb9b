using Quoll.Interop.Ensembles;
using Quoll.Interop.Servers;
using Quoll.Interop.Shell;

namespace Quoll.Interop.Disk;

/// <summary>A follower with a full disk stays in sync while its reserve lasts, but no quorum can rely on it.</summary>
[Trait("server", "Quoll")]
public sealed class FullVoterTests
{
    private static readonly string[] Reconfig = ["reconfigEnabled=true", "skipACL=yes"];

    [Fact]
    public async Task A_voter_with_a_full_disk_does_not_allow_another_to_stop_or_to_be_removed()
    {
        using var disk = Mount.Of("tmpfs", 16);
        await using var ensemble = await EnsembleRun.StartAsync(EnsemblePlan.Of(3, Reconfig) with
        {
            Leader = 3,
            NamesClientPorts = true,
            OwnSettings = id => id == 1 ? [$"dataLogDir={disk.Path}", "preAllocSize=64"] : [],
        });
        var (full, shell) = (ensemble.Servers[0], new QuollShell(ensemble.Servers[2].Address));
        await shell.DoAsync("status", "--can-stop", "2");

        disk.Fill();
        await shell.DoAsync("create", "/large", new string('x', 100_000));
        await full.UntilSaidAsync("the transaction log disk is full");

        var (code, printed) = await shell.RunAsync("status", "--can-stop", "2");
        Assert.Equal((1, "server 1: it has a full disk"), (code, printed[^1]));
        Assert.Contains("Disk: full", await full.AskAsync("srvr"), StringComparison.Ordinal);
        await shell.DoAsync("status", "--can-stop", "1");
        var export = await shell.DoAsync("export", "/zookeeper/quota", "--data", full.ConfigFile);
        Assert.Contains(export, line => line.Contains("is full, so its files end at zxid", StringComparison.Ordinal));

        (code, printed) = await shell.RunAsync("reconfig", "-remove", "2");
        Assert.Equal(1, code);
        Assert.EndsWith("because server 1 has a full disk.", printed[0], StringComparison.Ordinal);
        await shell.DoAsync("reconfig", "-remove", "1");
    }

    [Fact]
    public async Task A_member_that_starts_with_a_full_disk_says_why_it_does_not_join()
    {
        using var disk = Mount.Of("tmpfs", 16);
        await using var ensemble = await EnsembleRun.StartAsync(EnsemblePlan.Of(3, Reconfig) with
        {
            Leader = 3,
            NamesClientPorts = true,
            OwnSettings = id => id == 1 ? [$"dataLogDir={disk.Path}", "preAllocSize=64"] : [],
        });
        var (full, shell) = (ensemble.Servers[0], new QuollShell(ensemble.Servers[2].Address));
        await full.StopAsync();
        disk.Fill();
        await shell.ScriptAsync($"create /large {new string('x', 100_000)}", "leader 2");

        full.Begin();
        await full.UntilSaidAsync("the transaction log disk is full");

        // It says so before it opens its port for clients.
        await Deadline.UntilAsync(
            TimeSpan.FromMinutes(1), "an answer", async () => await full.ProbeAsync("srvr") != "", () => full.Output);

        Assert.Contains(
            $"{full.Address} has a full disk", string.Concat((await shell.RunAsync("doctor", "--all")).Printed));
    }
}

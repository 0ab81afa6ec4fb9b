using Quoll.Client;
using Quoll.Interop.Disk;
using Quoll.Interop.Ensembles;
using Quoll.Interop.Servers;

namespace Quoll.Interop.Embedded;

/// <summary>The disk of one copy fills up or is emptied, and the work goes on.</summary>
[Trait("server", "Quoll")]
public sealed class LostDiskTests
{
    private static readonly ServerPlace Sample = ServerPlace.Loopback with { Program = Application.Sample };

    [Fact]
    public async Task The_job_leaves_a_follower_whose_disk_is_full_and_that_copy_is_ready_again_with_space()
    {
        using var disk = Mount.Of("tmpfs", 16);
        var shortSession = new Dictionary<string, string> { ["ZooKeeper__SessionTimeout"] = "00:00:05" };
        await using var ensemble = await EnsembleRun.StartAsync(EnsemblePlan.Of(3) with
        {
            Leader = 3,
            Places = number => number == 1 ? Sample : ServerPlace.Loopback,
            OwnSettings = number => number == 1 ? [$"dataLogDir={disk.Path}"] : [],
            Environment = number => number == 1 ? shortSession : null,
        });
        var (full, other) = (ensemble[1], ensemble[2]);
        await full.UntilAsync("it runs the job", () => full.Invoices.Length > 0);
        await other.StopAsync();
        other.Place = Sample;
        await other.StartAsync();
        await other.UntilReadyAsync();
        await using var client = await ZooKeeperClient.ConnectAsync(ensemble[3].Address);

        disk.Fill();
        await client.CreateAsync("/large", new byte[100_000]);
        await full.UntilSaidAsync("the transaction log disk is full");

        var before = other.Invoices.Length;
        await other.UntilAsync("it has taken over the job", () => other.Invoices.Length > before + 1);
        await Deadline.UntilAsync(
            Application.Patience, "the check fails", async () => !(await full.TryCallAsync("/ready")).IsSuccess);
        Assert.Equal("follower", await full.ModeAsync());
        Assert.Empty(full.Invoices.Intersect(other.Invoices));

        disk.GiveRoom();
        await full.UntilReadyAsync();
        before = full.Invoices.Length;
        await other.StopAsync();
        await full.UntilAsync("it runs the job again", () => full.Invoices.Length > before);
    }

    [Fact]
    public async Task A_copy_whose_directory_was_emptied_while_it_ran_starts_again_and_copies_the_data()
    {
        await using var ensemble = await EnsembleRun.StartAsync(EnsemblePlan.Of(3) with
        {
            Leader = 3,
            Places = number => number == 1 ? Application.Place : ServerPlace.Loopback,
        });
        var emptied = ensemble[1];
        await emptied.UntilReadyAsync();
        await using var client = await ZooKeeperClient.ConnectAsync(ensemble[3].Address);
        await client.CreateAsync("/kept", "value");

        // A server that loses its directory while it creates a file ends with a storage error instead.
        await Deadline.UntilAsync(
            TimeSpan.FromSeconds(60), "the write is logged, and its commit mark is saved",
            () => Task.FromResult(DamagedLogTests.MarkOf(emptied) > 0));

        Directory.Move(emptied.DataDirectory, $"{emptied.Home}/removed");
        await emptied.UntilSaidAsync("Restart the server");
        Assert.Equal(1, await emptied.EndAsync());
        await emptied.StartAsync();

        await emptied.UntilSaidAsync("its disk was lost");
        await using var reader = await ZooKeeperClient.ConnectAsync(emptied.Address);
        Assert.Equal("value", (await reader.GetAsync("/kept")).Text);
    }
}

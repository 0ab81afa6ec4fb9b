using Quoll.Interop.Clients;
using Quoll.Interop.Ensembles;
using Quoll.Interop.Ensembles.RandomFaults;
using Quoll.Interop.Servers;
using Quoll.Protocol;
using Quoll.Server.Files;

namespace Quoll.Interop.Embedded;

/// <summary>An embedded server that cannot go on falls silent, and stops its application.</summary>
[Trait("server", "Quoll")]
public sealed class FatalFaultTests : IDisposable
{
    private const string Deletion = "deletion";
    private const string StopsHost = "the embedded server has ended, and stops the application";

    private readonly TempDirectory _files = new();

    public void Dispose() => _files.Dispose();

    [Theory]
    [InlineData("sync")]
    [InlineData("write-EIO")]
    [InlineData(Deletion)]
    public async Task A_failed_leader_neither_answers_nor_votes_while_the_stop_of_its_application_hangs(string fault)
    {
        var environment = await WithFaultyDiskAsync();
        environment["Trial__StopHangs"] = "true";
        await using var ensemble = await EnsembleRun.StartAsync(Application.Three with
        {
            Leader = 3,
            Environment = number => number == 3 ? environment : null,
            Places = number => number == 3 ? Application.Place : ServerPlace.Loopback,
        });
        var failing = ensemble[3];
        await failing.UntilReadyAsync();
        using var reader = await RawClient.OpenAsync(failing.Port, timeout: 40_000);

        await CauseAsync(fault, failing);
        await LockLoad.AskAsync(ensemble[1], Ask.Create("/written"), ErrorCode.NodeExists);
        await failing.UntilSaidAsync(StopsHost);

        await AssertClosedAsync(reader);
        await failing.UntilAsync("its ports are closed", () => failing.ListeningPorts().Count == 0);
        Assert.Equal((false, "Unhealthy"), await failing.TryCallAsync("/ready"));
        Assert.True(fault == Deletion || DataDirectory.IsLocked(failing.DataDirectory));

        // With its vote, the last server would have a quorum.
        await ensemble.AgreeAsync([ensemble[1], ensemble[2]]);
        ensemble[2].Kill();
        await ensemble.UntilNotServingAsync(ensemble[1]);
        Assert.True(failing.Runs);
    }

    [Theory]
    [InlineData("sync")]
    [InlineData(Deletion)]
    public async Task The_application_exits_with_1_and_its_next_start_has_the_confirmed_data(string fault)
    {
        await using var server = Application.Standalone(await WithFaultyDiskAsync());
        await server.StartAsync();
        await server.UntilReadyAsync();
        using var writer = await RawClient.OpenAsync(server.Port);
        await writer.DoAsync(Ask.Create("/confirmed"));

        await CauseAsync(fault, server);
        await writer.SendInVainAsync(writer.Frame(Ask.Create("/more")));

        Assert.Equal(1, await server.EndAsync());
        Assert.Contains(StopsHost, server.Output, StringComparison.Ordinal);
        File.Delete(_files.File("fault"));
        await server.StartAsync();
        using var reader = await RawClient.OpenAsync(server.Port);
        Assert.True(await reader.ExistsAsync("/confirmed"));
    }

    private static async Task AssertClosedAsync(RawClient reader)
    {
        await reader.SendInVainAsync(reader.Frame(Ask.Exists("/written")));
        Assert.Equal(0, await reader.ReadToEndAsync());
    }

    private async Task CauseAsync(string fault, ServerProcess server)
    {
        if (fault == Deletion)
            Directory.Move(server.VersionDirectory, $"{server.Home}/removed");
        else
            await File.WriteAllTextAsync(_files.File("fault"), fault);
    }

    private async Task<Dictionary<string, string>> WithFaultyDiskAsync()
    {
        var library = _files.File("diskfault.so");
        await CompilerRun.LibraryAsync(Path.Combine(AppContext.BaseDirectory, "Disk", "c", "diskfault.c"), library);
        return new() { ["LD_PRELOAD"] = library, ["QUOLL_DISK_FAULT"] = _files.File("fault") };
    }
}

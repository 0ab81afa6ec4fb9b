using System.Globalization;
using Quoll.Interop.Packages;
using Quoll.Interop.Servers;
using Quoll.Protocol;

namespace Quoll.Interop.Ensembles;

[Trait("server", "Quoll")]
public sealed class DamagedLogTests
{
    private const int Sector = 512;

    [Fact]
    public async Task A_zeroed_sector_loses_no_write_that_a_stopped_server_has()
    {
        await using var ensemble = await EnsembleRun.StartAsync(EnsemblePlan.Of(3));
        var (lagging, damaged, intact) = (ensemble.Servers[0], ensemble.Servers[1], ensemble.Servers[2]);
        await lagging.StopAsync();
        await ensemble.AgreeAsync();
        using var writer = await RawSession.OpenAsync(damaged.Port);
        var last = 0L;
        for (var index = 0; index < 40; index++)
        {
            var reply = await writer.CreateAsync($"/paid{index}", "x");
            Assert.Equal(ErrorCode.Ok, reply.Error);
            last = reply.Zxid;
        }

        await damaged.UntilAsync("the mark is saved", () => MarkOf(damaged) >= last);
        intact.Kill();
        damaged.Kill();
        ZeroSectorOf(damaged, "/paid20"u8.ToArray());

        var doctor = await PackagingScript.RunAsync(
            new(ServerCommand.QuollProgram, ["doctor", damaged.ConfigFile, "--offline"]));
        Assert.Contains("lack confirmed writes", doctor.Success(), StringComparison.Ordinal);
        lagging.Begin();
        damaged.Begin();
        await damaged.UntilSaidAsync("this server lacks confirmed writes");
        await lagging.UntilPortsAreOpenAsync(lagging.Port);
        intact.Begin();
        await ensemble.AssertAllTheSameAsync();

        using var reader = await RawSession.OpenAsync(damaged.Port);
        Assert.NotNull(await reader.GetAsync("/paid39"));
        Assert.Equal(ErrorCode.Ok, (await reader.CreateAsync("/after", "x")).Error);
    }

    // The learner refuses the first znode, while most of the file has not fitted into the sockets' buffers yet.
    [Fact]
    public async Task A_flipped_bit_in_the_leaders_snapshot_does_not_keep_a_server_out()
    {
        await using var ensemble = await EnsembleRun.StartAsync(EnsemblePlan.Of(3, "snapCount=100"));
        var leader = await ensemble.LeaderAsync();
        var learner = ensemble.Servers.First(server => server != leader);
        await learner.StopAsync();
        using var writer = await RawSession.OpenAsync(leader.Port);
        await writer.CreateAsync("/app", "");
        for (var index = 0; index < 32; index++)
            Assert.Equal(ErrorCode.Ok, (await writer.CreateAsync($"/app/n{index}", new string('x', 1_000_000))).Error);
        for (var index = 0; NewestSnapshotOf(leader).Length < 32_000_000; index++)
        {
            await writer.CreateAsync($"/pad{index}", "");
            await leader.UntilAsync("no snapshot is being written", () => !WritesSnapshot(leader));
        }

        var snapshot = NewestSnapshotOf(leader).FullName;
        var bytes = await File.ReadAllBytesAsync(snapshot, TestContext.Current.CancellationToken);
        bytes[bytes.AsSpan().IndexOf("/app/n"u8) + 2] ^= 1;
        await File.WriteAllBytesAsync(snapshot, bytes, TestContext.Current.CancellationToken);
        Array.ForEach(Directory.GetFiles(learner.VersionDirectory, "log.*"), File.Delete);
        Array.ForEach(Directory.GetFiles(learner.VersionDirectory, "snapshot.*"), File.Delete);
        learner.Begin();

        await leader.UntilSaidAsync("a wrong checksum");
        await ensemble.AssertAllTheSameAsync();
    }

    internal static long MarkOf(ServerProcess server)
    {
        var path = Path.Combine(server.VersionDirectory, "quoll.history");
        var mark = File.Exists(path) ? File.ReadAllLines(path)[1].Split(' ')[^1] : "0";
        return long.Parse(mark, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture);
    }

    private static FileInfo NewestSnapshotOf(ServerProcess server) =>
        new DirectoryInfo(server.VersionDirectory).GetFiles("snapshot.*").MaxBy(file => file.LastWriteTimeUtc)!;

    private static bool WritesSnapshot(ServerProcess server) =>
        Directory.GetFiles(server.VersionDirectory, "writing.*").Length > 0;

    private static void ZeroSectorOf(ServerProcess server, byte[] text)
    {
        var path = Directory.GetFiles(server.VersionDirectory, "log.*")
            .Single(log => File.ReadAllBytes(log).AsSpan().IndexOf(text) >= 0);
        var bytes = File.ReadAllBytes(path);
        bytes.AsSpan(bytes.AsSpan().IndexOf(text) / Sector * Sector, Sector).Clear();
        File.WriteAllBytes(path, bytes);
    }
}

using Quoll.Protocol;
using Quoll.Server.Config;
using Quoll.Server.Files;
using Quoll.Storage;

namespace Quoll.Tests.Storage;

/// <summary>The files that a server's purge keeps. Each transaction takes one second.</summary>
public sealed class PurgeLimitsTests : IDisposable
{
    private static readonly DateTime Start = new(2026, 6, 1, 0, 0, 0, DateTimeKind.Utc);
    private static readonly string[] Newest = ["log.41", "snapshot.40"];

    private readonly string _folder = Directory.CreateTempSubdirectory("quoll-purge-").FullName;

    public PurgeLimitsTests()
    {
        for (var zxid = 0; zxid <= 0x40; zxid += 0x10)
        {
            Put($"snapshot.{zxid:x}", zxid);
            Put($"log.{zxid + 1:x}", zxid + 0x10);
        }
    }

    [Fact]
    public void Files_from_before_the_first_start_are_moved_and_later_ones_are_deleted()
    {
        var archives = Purge(new(Start.AddSeconds(0x18), KeepsArchive: true, LastBackup: null));

        Assert.Equal(Newest, NamesIn(_folder));
        Assert.Equal(
            ["log.1", "snapshot.0", "snapshot.10"], NamesIn(Path.Combine(Assert.Single(archives), "version-2")));
    }

    [Theory]
    [InlineData(0x28, -1)]
    [InlineData(0x08, 0x28)]
    public void One_snapshot_before_the_last_backup_stays_with_its_logs_unless_Apache_wrote_a_later_one(
        int backup, int firstStart)
    {
        Assert.Empty(Purge(new(Start.AddSeconds(firstStart), KeepsArchive: false, Start.AddSeconds(backup))));

        Assert.Equal(["log.11", "log.21", "log.31", "log.41", "snapshot.20", "snapshot.40"], NamesIn(_folder));
    }

    [Fact]
    public void If_Apache_may_have_written_the_files_all_snapshots_after_that_one_stay_too()
    {
        Purge(new(default, KeepsArchive: false, Start.AddSeconds(0x28)) { KeepsLaterSnapshots = true });

        Assert.Equal(
            ["log.11", "log.21", "log.31", "log.41", "snapshot.20", "snapshot.30", "snapshot.40"], NamesIn(_folder));
    }

    // This disk reports no free space.
    [Fact]
    public void Nothing_stays_for_a_backup_if_the_disk_has_little_room()
    {
        Purge(new(default, KeepsArchive: false, Start.AddSeconds(0x28)), new RecordingDisk(new FileDisk()));

        Assert.Equal(Newest, NamesIn(_folder));
    }

    [Theory]
    [InlineData(110, true)]
    [InlineData(130, false)]
    public void Only_a_backup_of_the_last_two_hours_counts(int minutes, bool counts)
    {
        BackupNote.Save(_folder, DateTimeOffset.UtcNow.AddMinutes(-minutes));

        var limits = DataDirectory.PurgeLimitsOf(new ServerConfig { Storage = new() { DataDir = _folder } });

        Assert.Equal(counts, limits.LastBackup is not null);
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    private static IEnumerable<string> NamesIn(string folder) =>
        new FileDisk().List(folder).Order(StringComparer.Ordinal);

    private void Put(string name, int seconds)
    {
        var path = Path.Combine(_folder, name);
        File.WriteAllBytes(path, []);
        File.SetLastWriteTimeUtc(path, Start.AddSeconds(seconds));
    }

    private IReadOnlyList<string> Purge(PurgeLimits limits, IDisk? disk = null) =>
        Retention.DeleteBefore(disk ?? new FileDisk(), _folder, _folder, new Zxid(0x40), limits).Archives;
}

using Quoll.Hosting;
using Quoll.Protocol;
using Quoll.Storage;

namespace Quoll.Tests.Storage;

/// <summary>A log on a disk that is small, or full.</summary>
public class TxnLogRoomTests
{
    private static readonly string Directory = LogFiles.Directory;
    private const int Megabyte = 1024 * 1024;
    private readonly MemoryDisk _disk = new();

    [Fact]
    public void A_disk_with_less_space_than_the_usual_reservation_can_be_used()
    {
        _disk.Capacity = 3 * Megabyte;
        using var log = new TxnLog(_disk, Directory, new TxnLogOptions());
        Assert.True(log.HasRoomFor(Megabyte));

        var count = 0;
        while (log.TryAppend(new Zxid(count + 1), new byte[10_000]))
        {
            count++;
            log.Sync();
        }

        Assert.InRange(count, (2 * Megabyte) / 10_000, _disk.Capacity / 10_000);
        Assert.False(log.HasRoomFor(10_000));
        Assert.Equal(count, LogFiles.ReadAll(_disk).Count);
    }

    [Fact]
    public void A_full_disk_is_noticed_before_the_first_transaction()
    {
        _disk.Capacity = 10_000;
        using var log = new TxnLog(_disk, Directory, LogFiles.Padded);

        Assert.True(log.HasRoomFor(1000));
        Assert.False(log.HasRoomFor(20_000));
        Assert.False(log.TryAppend(new Zxid(1), new byte[20_000]));
        Assert.Empty(_disk.List(Directory));
        Assert.True(log.TryAppend(new Zxid(1), new byte[1000]));
    }

    [Theory]
    [InlineData(100, 100, true, 4096)]
    [InlineData(100, 0, false, 0)]   // a quota is used up
    [InlineData(0, 100, true, (4 * Megabyte) + 4096)]   // the file system reports nothing, or keeps blocks for root
    [InlineData(3, 3, false, 0)]
    public void The_check_before_the_first_transaction_reserves_little(int reported, int free, bool hasRoom, int bytes)
    {
        _disk.Capacity = free * Megabyte;
        var disk = new RecordingDisk(_disk) { ReportedFreeSpace = reported * Megabyte };
        using var log = new TxnLog(disk, Directory, new TxnLogOptions());

        Assert.Equal(hasRoom, log.HasRoomFor(4 * Megabyte));

        Assert.Equal(bytes, disk.ReservedBytes);
        Assert.Empty(_disk.List(Directory));
    }

    [Fact]
    public void A_failed_write_names_the_file_as_the_directory_does()
    {
        using var log = new TxnLog(_disk, Directory, LogFiles.Padded);
        log.Append(new Zxid(1), new byte[100]);
        _disk.WritesLeft = 0;

        var error = Assert.Throws<IOException>(log.Sync);

        Assert.Equal($"write to {Path.Combine(Directory, "log.1")} failed", error.Message);
    }

    [Fact]
    public void Without_space_for_a_new_file_the_old_one_is_continued()
    {
        _disk.Capacity = 16_384;
        using var log = new TxnLog(_disk, Directory, LogFiles.Padded);
        log.Append(new Zxid(1), new byte[100]);
        log.Sync();
        _disk.Put("/data/other", new byte[8192]);

        log.Roll();
        log.Append(new Zxid(2), new byte[100]);
        log.Sync();
        Assert.Equal(["log.1"], _disk.List(Directory));

        _disk.Delete("/data/other");
        log.Roll();
        log.Append(new Zxid(3), new byte[100]);
        log.Sync();
        Assert.Equal(["log.1", "log.3"], _disk.List(Directory));
        Assert.Equal(3, LogFiles.ReadAll(_disk).Count);
    }

    [Fact]
    public void A_closed_file_keeps_no_reserved_space()
    {
        using var log = new TxnLog(_disk, Directory, LogFiles.Padded);
        log.Append(new Zxid(1), new byte[100]);
        log.Roll();
        log.Append(new Zxid(2), new byte[200]);
        log.End();

        Assert.Equal(16 + 113, _disk.Get(LogFiles.PathOf("log.1")).Length);
        Assert.Equal(16 + 213, _disk.Get(LogFiles.PathOf("log.2")).Length);
    }

    [Fact]
    public void The_size_of_the_writes_between_two_syncs_is_limited()
    {
        using var log = new TxnLog(_disk, Directory, LogFiles.Padded);
        log.Append(new Zxid(1), new byte[1]);
        log.Sync();
        var syncs = _disk.Syncs;
        for (var zxid = 2; zxid <= 51; zxid++)
        {
            log.Append(new Zxid(zxid), new byte[100_000]);
            Assert.InRange(log.Unwritten, 1, TxnLogFormat.MaxGroup);
        }

        log.Sync();
        Assert.Equal(syncs + 5, _disk.Syncs);
    }

    [Fact]
    public void Only_a_single_large_transaction_may_exceed_this_limit()
    {
        using var log = new TxnLog(_disk, Directory, LogFiles.Padded);
        log.Append(new Zxid(1), new byte[1]);
        log.Append(new Zxid(2), new byte[2 * Megabyte]);
        Assert.InRange(log.Unwritten, 2 * Megabyte, (2 * Megabyte) + 13);
        log.Append(new Zxid(3), new byte[1]);
        Assert.Equal(14, log.Unwritten);
    }
}

using Quoll.Hosting;
using Quoll.Protocol;
using Quoll.Storage;

namespace Quoll.Tests.Storage;

/// <summary>Distinguishes the traces of a crash from damage. Damaged records may have been confirmed, so such a log is refused.</summary>
public class TxnLogTearTests
{
    private static readonly string Directory = LogFiles.Directory;
    private const int Sector = 512;
    private readonly MemoryDisk _disk = new();

    [Fact]
    public void A_hole_too_far_from_the_end_for_one_write_is_refused()
    {
        var random = new Random(20260401);
        var path = LogFiles.Write(_disk, LogFiles.Padded, [.. Enumerable.Range(0, 1200).Select(_ => LogFiles.Body(random, 1000))]);
        var whole = _disk.Get(path);
        var offsets = LogFiles.Offsets(whole);
        var hit = offsets.FindIndex(offset => offset > offsets[^1] - (1024 * 1024)) - 2;

        Zero(path, whole, (offsets[hit] / Sector) + 1);
        AssertRefused(path, offsets[hit]);

        // Closer to the end, a crash during the last write explains the hole.
        Zero(path, whole, (offsets[hit + 4] / Sector) + 1);
        AssertTorn(path, hit + 4);
    }

    [Fact]
    public void A_hole_in_a_file_that_was_closed_in_order_is_refused()
    {
        var random = new Random(20260402);
        foreach (var length in new[] { 100, 473, 487, 700, 2000 })
        {
            var path = WriteAndEnd([.. Enumerable.Range(0, 12).Select(_ => LogFiles.Body(random, length))]);
            var whole = _disk.Get(path);
            var offsets = LogFiles.Offsets(whole);
            Assert.Equal(whole.Length, offsets[^1]);
            for (var sector = 1; (sector + 1) * Sector <= whole.Length; sector++)
            {
                Zero(path, whole, sector);
                AssertRefused(path, offsets.Last(offset => offset <= sector * Sector));
            }
        }
    }

    [Fact]
    public void A_flipped_bit_is_distinguished_from_a_missing_sector()
    {
        // The transaction itself has sectors full of zeros.
        var random = new Random(20260403);
        byte[] zeros = [.. LogFiles.Body(random, 40), .. new byte[1400], .. LogFiles.Body(random, 60)];
        var path = LogFiles.Write(_disk, LogFiles.Padded, LogFiles.Body(random, 100), zeros);
        var whole = _disk.Get(path);
        var offsets = LogFiles.Offsets(whole);
        for (var bit = offsets[1] * 8; bit < offsets[2] * 8; bit++)
        {
            if ((whole[bit / 8] >> (bit % 8) & 1) != 0)
                continue;
            _disk.Put(path, whole);
            _disk.FlipBit(path, bit);
            AssertRefused(path, offsets[1]);
        }
    }

    [Fact]
    public void A_missing_sector_may_have_held_a_single_bit()
    {
        var random = new Random(20260407);
        for (var bit = 0; bit < 8; bit++)
        {
            // Two missing bits may change the checksum like a third one, and so prove no damage either.
            byte[] bits = [.. LogFiles.Body(random, 40), .. new byte[60_000], .. LogFiles.Body(random, 60)];
            bits[1000] = bits[2000] = (byte)(1 << bit);
            var path = LogFiles.Write(_disk, new TxnLogOptions(262_144), LogFiles.Body(random, 100), bits);
            var whole = _disk.Get(path);
            var (first, second) = ((16 + 113 + 12 + 1000) / Sector, (16 + 113 + 12 + 2000) / Sector);
            Zero(path, whole, first);
            AssertTorn(path, 1);
            Zero(path, whole, second);
            AssertTorn(path, 1);
            Zero(path, _disk.Get(path), first);
            AssertTorn(path, 1);
        }
    }

    [Fact]
    public void A_copy_of_a_record_in_the_data_of_a_znode_is_not_mistaken_for_a_later_record()
    {
        var random = new Random(20260408);
        var first = LogFiles.Body(random, 100);
        var record = _disk.Get(LogFiles.Write(_disk, LogFiles.Unpadded, first))[16..];
        byte[] copy = [.. LogFiles.Body(random, 40), .. record, .. LogFiles.Body(random, 5000)];
        var path = LogFiles.Write(_disk, LogFiles.Padded, first, copy);
        var whole = _disk.Get(path);

        // The end of the write is missing, and then the beginning as well.
        whole.AsSpan(3 * Sector).Clear();
        _disk.Put(path, whole);
        AssertTorn(path, 1);
        Zero(path, whole, 0, from: 16 + 113);
        AssertTorn(path, 1);
    }

    [Fact]
    public void A_file_left_by_a_crash_may_end_with_the_byte_that_ends_a_record()
    {
        var random = new Random(20260409);
        var letters = LogFiles.Body(random, 20_000);
        letters.AsSpan(100).Fill(TxnLogFormat.EndOfRecord);
        var path = LogFiles.Write(_disk, LogFiles.Padded, LogFiles.Body(random, 100), LogFiles.Body(random, 2000), letters);
        var whole = _disk.Get(path);

        // Apache's server reserves space from the end of the header on.
        foreach (var length in new[] { 8192, 8192 + 16 })
        {
            Zero(path, whole[..length], 2);
            AssertTorn(path, 1);
        }

        // No server leaves a file of this length.
        Zero(path, whole[..8190], 2);
        AssertRefused(path, 16 + 113);
    }

    [Fact]
    public void A_record_that_seems_to_extend_over_complete_ones_is_refused()
    {
        var random = new Random(20260404);
        var path = LogFiles.Write(
            _disk, LogFiles.Padded, LogFiles.Body(random, 100), LogFiles.Body(random, 200), LogFiles.Body(random, 300));
        var bytes = _disk.Get(path);
        var offset = LogFiles.Offsets(bytes)[1];

        // The record has two errors, so no length makes it valid.
        bytes[offset + 10] = 0x40;
        bytes[offset + 40] ^= 0xFF;
        _disk.Put(path, bytes);

        AssertRefused(path, offset);
    }

    [Fact]
    public void A_hole_in_transactions_that_a_snapshot_has_is_refused()
    {
        new SnapshotBuilder(0).Znode("/zookeeper", 0).Write(_disk);
        new SnapshotBuilder(20).Znode("/zookeeper", 0).Write(_disk);
        using (var log = new TxnLog(_disk, Directory, LogFiles.Padded))
        {
            for (var zxid = 1; zxid <= 40; zxid++)
                log.Append(new Zxid(zxid), Txns.Create(zxid, $"/n{zxid}", -1));
            log.Sync();
        }

        var path = LogFiles.PathOf("log.1");
        var whole = _disk.Get(path);
        var offsets = LogFiles.Offsets(whole);
        foreach (var sector in Enumerable.Range(1, (offsets[^1] / Sector) - 2))
        {
            Zero(path, whole, sector);
            var hit = offsets.FindLastIndex(offset => offset <= sector * Sector);
            if (hit < 20)
                Assert.Contains($"{path}: offset {offsets[hit]}: ", Refusal(), StringComparison.Ordinal);
            else
                Assert.Equal(new Zxid(hit), RecoveredDirectory.From(_disk.Copy()).Report.LastZxid);
        }
    }

    [Fact]
    public void A_hole_in_the_first_record_of_a_file_after_a_snapshot_counts_as_the_trace_of_a_crash()
    {
        new SnapshotBuilder(20).Znode("/zookeeper", 0).Write(_disk);
        using (var log = new TxnLog(_disk, Directory, LogFiles.Padded))
        {
            for (var zxid = 21; zxid <= 24; zxid++)
                log.Append(new Zxid(zxid), Txns.Create(zxid, $"/n{zxid}" + new string('x', 2 * Sector), -1));
            log.Sync();
        }

        var path = LogFiles.PathOf("log.15");
        Zero(path, _disk.Get(path), 1);

        Assert.Equal(new Zxid(20), RecoveredDirectory.From(_disk).Report.LastZxid);
    }

    [Fact]
    public void The_error_suggests_how_to_continue()
    {
        var random = new Random(20260405);
        var path = LogFiles.Write(_disk, LogFiles.Padded, LogFiles.Body(random, 100), LogFiles.Body(random, 100));
        _disk.FlipBit(path, (16 + 40) * 8);

        var error = Assert.Throws<StorageException>(() => LogFiles.Read(_disk, path));
        var refusal = error.WithLastResort;
        Assert.DoesNotContain("truncate", error.Message, StringComparison.Ordinal);
        Assert.Contains("restore it from a copy", refusal, StringComparison.Ordinal);
        Assert.Contains("can copy all data from them", refusal, StringComparison.Ordinal);
        Assert.Contains($"truncate -s 16 {path}", refusal, StringComparison.Ordinal);
    }

    [Fact]
    public void A_damaged_record_whose_data_looks_like_many_records_is_refused()
    {
        // At many places, a long record could begin, but none is complete.
        var random = new Random(20260406);
        var body = new byte[LogFiles.MaxTxn];
        for (var at = 0; at + 13 < body.Length; at += 13)
        {
            body[at + 10] = 0x10;
            body[at + 12] = TxnLogFormat.EndOfRecord;
        }

        var path = LogFiles.Write(_disk, LogFiles.Padded, LogFiles.Body(random, 100), body);
        var bytes = _disk.Get(path);
        bytes[16 + 113 + 4] ^= 0x55;
        _disk.Put(path, bytes);

        AssertRefused(path, 16 + 113);
    }

    private string WriteAndEnd(params byte[][] txns)
    {
        using var log = new TxnLog(_disk, Directory, LogFiles.Padded);
        var zxid = 1L;
        foreach (var txn in txns)
            log.Append(new Zxid(zxid++), txn);
        log.End();
        return LogFiles.PathOf("log.1");
    }

    private void Zero(string path, byte[] whole, int sector, int from = 0)
    {
        var bytes = (byte[])whole.Clone();
        bytes.AsSpan(Math.Max(sector * Sector, from)..((sector + 1) * Sector)).Clear();
        _disk.Put(path, bytes);
    }

    private void AssertTorn(string path, int left) =>
        Assert.Equal((left, true), LogFiles.Read(_disk, path) is var (txns, _, torn) ? (txns.Count, torn) : default);

    private string Refusal() => Assert.Throws<StorageException>(() => RecoveredDirectory.From(_disk)).Message;

    private void AssertRefused(string path, int offset)
    {
        var refusal = Assert.Throws<StorageException>(() => LogFiles.Read(_disk, path));
        Assert.StartsWith($"{path}: offset {offset}: ", refusal.Message, StringComparison.Ordinal);
    }
}

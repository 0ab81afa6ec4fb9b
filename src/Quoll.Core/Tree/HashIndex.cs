using System.Buffers.Binary;
using System.Runtime.CompilerServices;

namespace Quoll.Core.Tree;

/// <summary>Gives a <see cref="HashIndex"/> access to the entries that it chains. Entries are numbered from 1.</summary>
internal interface IHashChains
{
    uint HashOf(int entry);

    int NextOf(int entry);

    void SetNext(int entry, int next);
}

/// <summary>
/// Linear hashing (Litwin 1980) over entries that carry their own chain link: the table grows by one bucket at a time, so that no
/// insertion ever waits for a rehash, and shrinks likewise. It stores four bytes a bucket and nothing per entry.
/// </summary>
internal sealed class HashIndex(IHashChains entries)
{
    private const int PageBits = 12;
    private const int FirstBuckets = 16;

    /// <summary>An index of this size is not worth shrinking.</summary>
    private const int KeptBuckets = 1 << 16;

    private int[][] _pages = [new int[1 << PageBits]];
    private int _buckets = FirstBuckets;
    private int _round = FirstBuckets;   // buckets at the beginning of this round of splits: a power of two

    public int Count { get; private set; }

    /// <summary>The bytes of the buckets.</summary>
    public long Reserved => (long)_buckets * sizeof(int);

    /// <summary>The first entry of the chain for this hash; 0 if the chain is empty.</summary>
    public int First(uint hash) => Bucket(BucketOf(hash));

    public void Add(int entry)
    {
        ref var head = ref Bucket(BucketOf(entries.HashOf(entry)));
        entries.SetNext(entry, head);
        head = entry;
        if (++Count > _buckets)
            Split();
    }

    /// <summary>Grows at once to this many buckets. This is cheap while there are few entries; later, entries must be moved.</summary>
    public void Reserve(int count)
    {
        while (_buckets < count)
            Split();
    }

    public void Remove(int entry)
    {
        ref var head = ref Bucket(BucketOf(entries.HashOf(entry)));
        if (head == entry)
        {
            head = entries.NextOf(entry);
        }
        else
        {
            var before = head;
            while (entries.NextOf(before) != entry)
                before = entries.NextOf(before);
            entries.SetNext(before, entries.NextOf(entry));
        }

        Count--;
        Shrink(2);
    }

    /// <summary>Removes at most so many buckets, while there are more than two for each entry.</summary>
    public void Shrink(int most)
    {
        for (; most > 0 && _buckets > Math.Max(KeptBuckets, 2L * Count); most--)
            Merge();
    }

    /// <summary>
    /// Mixes bytes and a number into a hash. The seed keeps clients from choosing names that collide: every step multiplies by it and uses
    /// the whole product, so that no two names collide for all seeds.
    /// </summary>
    public static uint Hash(ulong seed, int number, ReadOnlySpan<byte> bytes)
    {
        const ulong Prime = 0x9FB21C651E98DF25;
        var factor = ((seed + Prime) * 0x9E3779B97F4A7C15) | 1;
        var h = Fold(seed ^ ((ulong)(uint)number * 0x9E3779B97F4A7C15) ^ ((ulong)bytes.Length << 40), factor);
        for (var rest = bytes; rest.Length > 8; rest = rest[8..])
            h = Fold(h ^ BinaryPrimitives.ReadUInt64LittleEndian(rest), factor);
        h = Fold(Fold(h ^ Tail(bytes), factor) ^ Prime, factor);
        return (uint)(h ^ (h >> 32));
    }

    // The last eight bytes, or all. Reads that overlap need no loop, and the hash has the length already.
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static ulong Tail(ReadOnlySpan<byte> bytes) => bytes.Length switch
    {
        >= 8 => BinaryPrimitives.ReadUInt64LittleEndian(bytes[^8..]),
        >= 4 => ((ulong)BinaryPrimitives.ReadUInt32LittleEndian(bytes) << 32)
            | BinaryPrimitives.ReadUInt32LittleEndian(bytes[^4..]),
        > 0 => (ulong)((bytes[0] << 16) | (bytes[bytes.Length / 2] << 8) | bytes[^1]),
        _ => 0,
    };

    private static ulong Fold(ulong left, ulong right)
    {
        var high = Math.BigMul(left, right, out var low);
        return high ^ low;
    }

    private int BucketOf(uint hash)
    {
        var bucket = (int)(hash & (uint)((_round * 2) - 1));
        return bucket < _buckets ? bucket : bucket & (_round - 1);
    }

    private ref int Bucket(int index) => ref _pages[index >> PageBits][index & ((1 << PageBits) - 1)];

    // Undoes the last split.
    private void Merge()
    {
        if (_buckets == _round)
            _round /= 2;
        _buckets--;
        ref var last = ref Bucket(_buckets);
        ref var head = ref Bucket(_buckets - _round);
        while (last != 0)
        {
            var entry = last;
            last = entries.NextOf(entry);
            entries.SetNext(entry, head);
            head = entry;
        }

        if (_buckets % (1 << PageBits) == 0)
            _pages[_buckets >> PageBits] = null!;
    }

    // Divides the next bucket of the round between itself and a new last bucket.
    private void Split()
    {
        var old = _buckets - _round;
        if (_buckets >> PageBits == _pages.Length)
            Array.Resize(ref _pages, _pages.Length * 2);
        _pages[_buckets >> PageBits] ??= new int[1 << PageBits];
        _buckets++;
        var entry = Bucket(old);
        Bucket(old) = 0;
        while (entry != 0)
        {
            var next = entries.NextOf(entry);
            ref var head = ref Bucket(BucketOf(entries.HashOf(entry)));
            entries.SetNext(entry, head);
            head = entry;
            entry = next;
        }

        if (_buckets == _round * 2)
            _round = _buckets;
    }
}

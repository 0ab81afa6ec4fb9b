using System.Buffers.Binary;
using System.Numerics;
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
    /// Mixes bytes and a number into a hash. The seed keeps clients from choosing names that collide: it changes both
    /// factors of every product, so that no two names collide for all seeds.
    /// </summary>
    public static uint Hash(ulong seed, int number, ReadOnlySpan<byte> bytes)
    {
        const ulong Golden = 0x9E3779B97F4A7C15;
        var key = ((seed + 0x9FB21C651E98DF25) * Golden) | 1;
        var h = (seed ^ Golden) + ((((ulong)bytes.Length << 32) | (uint)number) * key);
        for (var rest = bytes; rest.Length > 16; rest = rest[16..])
            h = Fold(h ^ Word(rest), key ^ Word(rest[8..]));

        // The last 16 bytes, or all. Reads that overlap need no loop, and the hash has the length already.
        var (left, right) = bytes.Length switch
        {
            >= 8 => (Word(bytes[Math.Max(bytes.Length - 16, 0)..]), Word(bytes[^8..])),
            >= 4 => (HalfWord(bytes), HalfWord(bytes[^4..])),
            > 0 => ((ulong)((bytes[0] << 8) | bytes[bytes.Length / 2]), bytes[^1]),
            _ => (0UL, 0UL),
        };
        h = Fold(h ^ left, key ^ right);
        return (uint)(((h ^ (h >> 32)) * Golden) >> 32);
    }

    private static ulong Word(ReadOnlySpan<byte> bytes) => BinaryPrimitives.ReadUInt64LittleEndian(bytes);

    private static ulong HalfWord(ReadOnlySpan<byte> bytes) => BinaryPrimitives.ReadUInt32LittleEndian(bytes);

    // Both halves of the 128-bit product, without the carries. Math.BigMul is a call on processors without BMI2, and
    // the native program is compiled for those.
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static ulong Fold(ulong left, ulong right)
    {
        ulong leftLow = (uint)left, leftHigh = left >> 32, rightLow = (uint)right, rightHigh = right >> 32;
        var middle = (leftLow * rightHigh) ^ (leftHigh * rightLow);
        return (leftLow * rightLow) ^ (leftHigh * rightHigh) ^ BitOperations.RotateLeft(middle, 32);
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

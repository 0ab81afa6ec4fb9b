using System.Runtime.CompilerServices;

namespace Quoll.Core.Tree;

/// <summary>The sizes of reads or of writes, for each slot of <see cref="NamespaceTable"/>.</summary>
internal sealed class NamespaceBytes
{
    private static readonly (long, long, long, long) Empty = (0, 0, long.MaxValue, 0);
    private readonly (long Count, long Sum, long Min, long Max)[] _slots =
        [.. Enumerable.Repeat(Empty, NamespaceTable.MaxSlots)];

    public (long Count, long Sum, long Min, long Max) this[int slot] => _slots[slot];

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void Add(int slot, long bytes)
    {
        ref var sizes = ref _slots[slot];
        sizes.Count++;
        sizes.Sum += bytes;
        if (bytes < sizes.Min)
            sizes.Min = bytes;
        if (bytes > sizes.Max)
            sizes.Max = bytes;
    }

    /// <summary>Moves here what another thread has counted in so many slots.</summary>
    public void Take(NamespaceBytes other, int slots)
    {
        for (var slot = 0; slot < slots; slot++)
        {
            if (other._slots[slot].Count > 0)
                Move(ref other._slots[slot], slot);
        }
    }

    /// <summary>Empties a slot for another name.</summary>
    public void Retire(int slot) => Move(ref _slots[slot], NamespaceTable.Retired);

    public void Reset() => Array.Fill(_slots, Empty);

    private void Move(ref (long Count, long Sum, long Min, long Max) from, int slot)
    {
        var (count, sum, min, max) = _slots[slot];
        _slots[slot] = (count + from.Count, sum + from.Sum, Math.Min(min, from.Min), Math.Max(max, from.Max));
        from = Empty;
    }
}

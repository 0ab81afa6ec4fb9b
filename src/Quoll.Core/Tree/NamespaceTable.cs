using System.Text;

namespace Quoll.Core.Tree;

/// <summary>
/// Counts reads and writes by namespace, which is the first part of a path. A top-level znode gets a slot, and all
/// znodes below it inherit the slot's number, so a request does not search.
/// </summary>
internal sealed class NamespaceTable
{
    /// <summary>Keeps the numbers of reused slots, so that the total never falls. Slot 0 is the root's.</summary>
    public const int Retired = 1;

    /// <summary>The slot of the namespaces that have none of their own.</summary>
    public const int Other = 2;

    public const int MaxNames = 100;
    public const int MaxNameBytes = 128;
    public const int MaxSlots = FirstNamed + MaxNames;
    private const int FirstNamed = 3;
    private readonly (byte[]? Bytes, int Length)[] _names = new (byte[]?, int)[MaxSlots];
    private readonly List<int> _deleted = [];   // slots without a znode, the oldest first

    public NamespaceBytes Reads { get; } = new();

    public NamespaceBytes Writes { get; } = new();

    /// <summary>One above the highest slot in use.</summary>
    public int End { get; private set; } = FirstNamed;

    /// <summary>Null for <see cref="Other"/>.</summary>
    public string? NameOf(int slot) => slot == Other ? null : Encoding.UTF8.GetString(BytesOf(slot));

    /// <summary>Returns the slot for a new top-level znode.</summary>
    public int Open(ReadOnlySpan<byte> name)
    {
        foreach (var earlier in _deleted)
        {
            if (BytesOf(earlier).SequenceEqual(name))
                return Reuse(earlier);
        }

        // Names that are not UTF-8 could decode to one label.
        if (name.Length > MaxNameBytes || !System.Text.Unicode.Utf8.IsValid(name))
            return Other;
        if (End == MaxSlots && _deleted.Count == 0)
            return Other;
        var slot = End < MaxSlots ? End++ : Reuse(_deleted[0]);
        name.CopyTo(_names[slot].Bytes ??= new byte[MaxNameBytes]);
        _names[slot].Length = name.Length;
        Reads.Retire(slot);
        Writes.Retire(slot);
        return slot;
    }

    /// <summary>The top-level znode is deleted. Its numbers stay until another name needs the slot.</summary>
    public void Close(int slot)
    {
        if (slot != Other)
            _deleted.Add(slot);
    }

    public void Reset()
    {
        Reads.Reset();
        Writes.Reset();
    }

    private ReadOnlySpan<byte> BytesOf(int slot) => _names[slot].Bytes.AsSpan(0, _names[slot].Length);

    private int Reuse(int slot)
    {
        _deleted.Remove(slot);
        return slot;
    }
}

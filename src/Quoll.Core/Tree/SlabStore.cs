using System.Runtime.InteropServices;
using Quoll.Protocol;

namespace Quoll.Core.Tree;

/// <summary>
/// Stores many small byte strings in few large arrays, so that a million znodes are some hundred objects to the garbage
/// collector. The pages of a size class form a stack without gaps: the last string of the class moves into each slot
/// that is freed. So a span is valid only until the next call of <see cref="Free"/>.
/// </summary>
internal sealed class SlabStore
{
    /// <summary>A longer string has an array of its own.</summary>
    public const int MaxSlot = 64 * 1024;

    private const int PageSize = 256 * 1024;
    private const int FirstPageSize = 4 * 1024;
    private const int Grain = 16;
    private const int MaxLinear = 2048;
    private const int SpareLimit = 4;
    private const int None = -1;

    /// <summary>A slot ends with the number of its owner, who must be told when the bytes move.</summary>
    private const int OwnerBytes = sizeof(int);
    private const int Classes = (MaxLinear / Grain) + 64;

    private readonly List<Page> _pages = [default];   // page 0 is never used: a default reference means "nothing"
    private readonly Stack<int> _freeIds = new();
    private readonly Stack<byte[]> _spare = new();
    private readonly SizeClass[] _classes = new SizeClass[Classes];

    /// <summary>Bytes held in pages, used or not.</summary>
    public long Reserved { get; private set; }

    /// <summary>True if a string can change from one size to the other in its slot.</summary>
    public static bool FitsInPlace(int before, int after) =>
        before == after || (Math.Max(before, after) <= MaxSlot && ClassOf(before) == ClassOf(after));

    /// <summary>Allocates bytes for an owner, whose number is above 0.</summary>
    public SlabRef Allocate(int size, int owner)
    {
        if (size == 0)
            return default;
        if (size > MaxSlot)
            return new SlabRef(AddPage(new Page { Bytes = LargeArray.Zeroed<byte>(size), Class = None }), 0);

        var (number, capacity) = ClassOf(size);
        ref var sizeClass = ref _classes[number];
        if (sizeClass.Top == 0 || At(sizeClass.Top).IsFull)
        {
            sizeClass.Top = sizeClass.Empty != 0 ? sizeClass.Empty : OpenPage(number, capacity + OwnerBytes);
            sizeClass.Empty = 0;
        }

        ref var page = ref At(sizeClass.Top);
        var offset = page.Used;
        page.Used += page.SlotSize;
        MemoryMarshal.Write(page.Bytes.AsSpan(offset + capacity), in owner);
        return new SlabRef(sizeClass.Top, offset);
    }

    /// <summary>
    /// Frees bytes. Returns the owner whose bytes have moved into their place, and who must use this reference from now
    /// on; 0 if nothing has moved.
    /// </summary>
    public int Free(SlabRef reference)
    {
        if (reference.Page == 0)
            return 0;
        if (At(reference.Page).Class == None)
        {
            Release(reference.Page);
            return 0;
        }

        ref var sizeClass = ref _classes[At(reference.Page).Class];
        ref var top = ref At(sizeClass.Top);
        top.Used -= top.SlotSize;
        var moved = 0;
        if (reference.Page != sizeClass.Top || reference.Offset != top.Used)
        {
            var last = top.Bytes.AsSpan(top.Used, top.SlotSize);
            last.CopyTo(Span(reference, last.Length));
            moved = MemoryMarshal.Read<int>(last[^OwnerBytes..]);
        }

        if (top.Used <= top.Bytes.Length / 2)
            Shrink(ref sizeClass);
        return moved;
    }

    public Span<byte> Span(SlabRef reference, int length) =>
        length == 0 ? default : At(reference.Page).Bytes.AsSpan(reference.Offset, length);

    /// <summary>
    /// Returns the end of a string that has an array of its own, without a copy; null for a shorter one. Two readers
    /// may get different objects, of which only one counts when the string is freed.
    /// </summary>
    public SharedBytes? Share(SlabRef reference, int from)
    {
        ref var page = ref At(reference.Page);
        return page.Class == None ? page.Shared ??= SharedBytes.InTree(page.Bytes.AsMemory(from)) : null;
    }

    /// <summary>True if replies may still refer to the string, so that it must not be overwritten.</summary>
    public bool IsShared(SlabRef reference) => At(reference.Page).Shared is not null;

    private ref Page At(int id) => ref CollectionsMarshal.AsSpan(_pages)[id];

    // Steps of 16 bytes up to 2 KB; above that, eight sizes to each doubling: at most an eighth is wasted.
    private static (int Class, int Capacity) ClassOf(int size)
    {
        if (size <= MaxLinear)
        {
            var step = (size + Grain - 1) / Grain;
            return (step, step * Grain);
        }

        var log = 31 - int.LeadingZeroCount(size - 1);
        var unit = 1 << (log - 3);
        var slot = (size + unit - 1) / unit * unit;
        return ((MaxLinear / Grain) + ((log - 11) * 8) + ((slot - (1 << log)) / unit), slot);
    }

    // Pages grow with their class. Otherwise a few znodes of many sizes would take 40 MB.
    private int OpenPage(int number, int slotSize)
    {
        ref var sizeClass = ref _classes[number];
        var size = (int)Math.Clamp(sizeClass.Reserved / 8, Math.Max(FirstPageSize, slotSize), PageSize);
        if (size < PageSize || slotSize > FirstPageSize)
            size -= size % slotSize;
        var bytes = size == PageSize && _spare.TryPop(out var spare) ? spare : LargeArray.Uninitialized(size);
        sizeClass.Reserved += size;
        return AddPage(new Page { Bytes = bytes, SlotSize = slotSize, Class = number, Below = sizeClass.Top });
    }

    // An empty page stays until the one below it is half empty, and the only page of a class stays if it is small:
    // a lock's znode comes and goes all the time.
    private void Shrink(ref SizeClass sizeClass)
    {
        ReleaseEmpty(ref sizeClass);
        if (At(sizeClass.Top).Used > 0)
            return;
        (sizeClass.Empty, sizeClass.Top) = (sizeClass.Top, At(sizeClass.Top).Below);
        if (sizeClass.Top == 0 && sizeClass.Reserved > FirstPageSize)
            ReleaseEmpty(ref sizeClass);
    }

    private void ReleaseEmpty(ref SizeClass sizeClass)
    {
        if (sizeClass.Empty == 0)
            return;
        sizeClass.Reserved -= At(sizeClass.Empty).Bytes.Length;
        Release(sizeClass.Empty);
        sizeClass.Empty = 0;
    }

    private int AddPage(Page page)
    {
        Reserved += page.Bytes.Length;
        if (_freeIds.TryPop(out var id))
        {
            At(id) = page;
            return id;
        }

        _pages.Add(page);
        return _pages.Count - 1;
    }

    private void Release(int id)
    {
        ref var page = ref At(id);
        Reserved -= page.Bytes.Length;
        if (page.Bytes.Length == PageSize && page.Shared is null && _spare.Count < SpareLimit)
            _spare.Push(page.Bytes);
        page.Shared?.LeaveTree();
        page = default;
        _freeIds.Push(id);
    }

    private struct SizeClass
    {
        public long Reserved;
        public int Top;     // the page with the last string; all pages below it are full
        public int Empty;   // the page above it, if that is still kept
    }

    private struct Page
    {
        public byte[] Bytes;
        public SharedBytes? Shared;
        public int SlotSize;
        public int Class;
        public int Used;    // bytes
        public int Below;

        public readonly bool IsFull => Used + SlotSize > Bytes.Length;
    }
}

/// <summary>The place of some bytes in a <see cref="SlabStore"/>. The default value refers to no bytes.</summary>
[StructLayout(LayoutKind.Sequential, Pack = 2)]
internal readonly struct SlabRef(int page, int offset)
{
    /// <summary>All offsets are multiples of this, so 16 bits cover a page.</summary>
    private const int Unit = 4;

    public readonly int Page = page;
    private readonly ushort _units = (ushort)(offset / Unit);

    public int Offset => _units * Unit;
}

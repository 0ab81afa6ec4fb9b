using System.Numerics;
using System.Runtime.CompilerServices;
using Quoll.Protocol;

namespace Quoll.Core.Tree;

/// <summary>
/// Numbered entries in pages. The table grows by a page, and packs a page that has lost a quarter of its entries into a
/// shorter array. An entry keeps its number, but a reference to it is valid only until the next allocation or release.
/// Entry 0 always exists, and is never handed out.
/// </summary>
internal sealed class PagedTable<T>
{
    private const int PageBits = 12;
    private const int PageLength = 1 << PageBits;
    private const int WordBits = 64;
    private const int Words = PageLength / WordBits;

    /// <summary>So many unused rows are tolerated, so that a queue empties its pages without any copying.</summary>
    private const int Slack = 3 * PageLength;

    private readonly Stack<int> _withRoom = new();   // all pages that are not full, except the open one
    private Page[] _pages = new Page[1];
    private T[]? _spare;
    private int _open;   // takes all new entries until it is full, and is never packed
    private long _rows;

    public PagedTable()
    {
        Open(0);
        (_pages[0].Used[0], _pages[0].Live) = (1, 1);
    }

    /// <summary>One above the highest number ever allocated.</summary>
    public int End { get; private set; } = 1;

    public int Count { get; private set; }

    /// <summary>Bytes held in pages, used or not.</summary>
    public long Reserved => _rows * Unsafe.SizeOf<T>();

    public ref T this[int index]
    {
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        get => ref _pages[index >> PageBits].At(index & (PageLength - 1));
    }

    /// <summary>Allocates a cleared entry.</summary>
    public int Allocate()
    {
        if (_pages[_open].Live == PageLength)
            Open(_withRoom.TryPop(out var next) ? next : End >> PageBits);
        ref var page = ref _pages[_open];
        var word = page.Used.AsSpan().IndexOfAnyExcept(ulong.MaxValue);
        var index = (_open << PageBits) + FirstOf(word, ~page.Used[word]);
        page.Used[word] |= BitOf(index);
        page.Live++;
        Count++;
        End = Math.Max(End, index + 1);
        return index;
    }

    public void Free(int index)
    {
        this[index] = default!;
        var number = index >> PageBits;
        ref var page = ref _pages[number];
        page.Used[WordOf(index)] &= ~BitOf(index);
        page.Live--;
        Count--;
        if (number == _open)
            return;
        if (page.Live == PageLength - 1)
            _withRoom.Push(number);
        if (page.Live == 0)
            Release(ref page);
        else if (_rows - Count > Slack && IsSparse(number))
            Pack(ref page);
    }

    /// <summary>False for an entry that was freed.</summary>
    public bool IsThere(int index) =>
        _pages[index >> PageBits].Used is { } used && (used[WordOf(index)] & BitOf(index)) != 0;

    private static int WordOf(int index) => (index & (PageLength - 1)) / WordBits;

    private static ulong BitOf(int index) => 1UL << (index & (WordBits - 1));

    private static int FirstOf(int word, ulong bits) => (word * WordBits) + BitOperations.TrailingZeroCount(bits);

    // The threshold is 75 to 81%, depending on the page. Otherwise evenly spread deletes would pack all in one step.
    private bool IsSparse(int number) =>
        _pages[number].Live * 1024 < _pages[number].Rows.Length * (768 + (number % 64));

    private void Open(int number)
    {
        _open = number;
        if (number == _pages.Length)
            Array.Resize(ref _pages, number * 2);
        ref var page = ref _pages[number];
        if (page.Live == 0)
            page = new Page { Rows = [], Used = new ulong[Words] };
        if (page.Rows.Length == PageLength)
            return;
        var rows = _spare ?? LargeArray.Zeroed<T>(PageLength);
        _spare = null;
        for (var word = 0; word < Words; word++)
        {
            for (var bits = page.Used[word]; bits != 0; bits &= bits - 1)
                rows[FirstOf(word, bits)] = page.At(FirstOf(word, bits));
        }

        _rows += rows.Length - page.Rows.Length;
        (page.Rows, page.Packed) = (rows, null);
    }

    private void Pack(ref Page page)
    {
        var rows = LargeArray.Zeroed<T>(page.Live + 1);
        var packed = page.Packed ?? new PackedWord[Words];
        var next = 1;
        for (var word = 0; word < Words; word++)
        {
            var first = next;
            for (var bits = page.Used[word]; bits != 0; bits &= bits - 1)
                rows[next++] = page.At(FirstOf(word, bits));
            packed[word] = new PackedWord(page.Used[word], first);
        }

        _rows += rows.Length - page.Rows.Length;
        (page.Rows, page.Packed) = (rows, packed);
    }

    private void Release(ref Page page)
    {
        _rows -= page.Rows.Length;
        if (page.Packed is null)
            _spare = page.Rows;
        page = default;
    }

    /// <summary>Which of 64 entries have a row in a packed page, and where the first of these rows is.</summary>
    private readonly record struct PackedWord(ulong Stored, int First);

    private struct Page
    {
        public T[] Rows;
        public PackedWord[]? Packed;   // null if each entry has a row
        public ulong[] Used;           // a bit for each entry
        public int Live;

        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        public readonly ref T At(int entry) => ref Rows[Packed is null ? entry : RowOf(Packed, entry)];

        // Row 0 stays cleared, and stands for all entries that have no row.
        private static int RowOf(PackedWord[] packed, int entry)
        {
            var (stored, first) = packed[WordOf(entry)];
            return (stored & BitOf(entry)) == 0 ? 0 : first + BitOperations.PopCount(stored & (BitOf(entry) - 1));
        }
    }
}

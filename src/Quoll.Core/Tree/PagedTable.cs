using System.Runtime.CompilerServices;

namespace Quoll.Core.Tree;

/// <summary>
/// Numbered entries in arrays of fixed size. The table grows by a page, without copying entries, and frees pages that have none. Entry 0 is
/// never used.
/// </summary>
internal sealed class PagedTable<T>
    where T : unmanaged
{
    private const int PageBits = 12;
    private readonly Stack<int> _free = new();
    private readonly List<int> _live = [1];   // entries in use on each page; the first page stays
    private T[]?[] _pages = [new T[1 << PageBits]];
    private T[]? _spare;
    private int _pagesInUse = 1;

    /// <summary>One above the highest number ever allocated.</summary>
    public int End { get; private set; } = 1;

    public int Count => End - 1 - _free.Count;

    /// <summary>Bytes held in pages, used or not.</summary>
    public long Reserved => _pagesInUse * (long)Unsafe.SizeOf<T>() << PageBits;

    public ref T this[int index] => ref _pages[index >> PageBits]![index & ((1 << PageBits) - 1)];

    /// <summary>Allocates a cleared entry.</summary>
    public int Allocate()
    {
        var isReused = _free.TryPop(out var index);
        if (!isReused)
            index = End++;
        var page = index >> PageBits;
        if (page == _pages.Length)
            Array.Resize(ref _pages, _pages.Length * 2);
        if (page == _live.Count)
            _live.Add(0);
        if (_pages[page] is null)
            (_pages[page], _spare, _pagesInUse) = (_spare ?? new T[1 << PageBits], null, _pagesInUse + 1);
        _live[page]++;
        return index;
    }

    public void Free(int index)
    {
        this[index] = default;
        _free.Push(index);
        var page = index >> PageBits;
        if (--_live[page] == 0)
            (_spare, _pages[page], _pagesInUse) = (_pages[page], null, _pagesInUse - 1);
    }

    /// <summary>False for an entry on a page that was freed.</summary>
    public bool IsThere(int index) => _pages[index >> PageBits] is not null;
}

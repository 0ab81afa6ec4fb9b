using System.Runtime.InteropServices;
using Quoll.Protocol;

namespace Quoll.Storage;

/// <summary>A buffer for direct writes to a disk: its memory is pinned, and begins at a page.</summary>
internal sealed class AlignedBuffer
{
    public const int Alignment = 4096;
    private byte[] _bytes = [];
    private int _start;
    private int _capacity;

    public AlignedBuffer(int capacity) => Allocate(capacity);

    public int Length { get; private set; }

    public ReadOnlySpan<byte> Written => _bytes.AsSpan(_start, Length);

    /// <summary>Adds this many bytes, which the caller must fill.</summary>
    public Span<byte> Append(int count)
    {
        if (_capacity - Length < count)
            Allocate(Math.Max(_capacity * 2, Length + count));
        Length += count;
        return _bytes.AsSpan(_start + Length - count, count);
    }

    /// <summary>Removes the bytes after <paramref name="length"/>.</summary>
    public void TruncateTo(int length) => Length = length;

    /// <summary>Removes the first bytes; the others move to the beginning.</summary>
    public void RemoveFirst(int count)
    {
        _bytes.AsSpan(_start + count, Length - count).CopyTo(_bytes.AsSpan(_start));
        Length -= count;
    }

    private void Allocate(int capacity)
    {
        var bytes = LargeArray.Pinned(capacity + Alignment);
        var address = (long)Marshal.UnsafeAddrOfPinnedArrayElement(bytes, 0);
        var start = (int)(-address & (Alignment - 1));
        Written.CopyTo(bytes.AsSpan(start));
        (_bytes, _start, _capacity) = (bytes, start, capacity);
    }
}

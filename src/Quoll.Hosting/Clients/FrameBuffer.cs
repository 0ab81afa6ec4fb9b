using System.Buffers;
using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using Quoll.Protocol;

namespace Quoll.Hosting.Clients;

/// <summary>
/// Joins received bytes into frames, each of which begins with its length. An empty buffer keeps only a tiny array,
/// which saves renting one for each request.
/// </summary>
internal sealed class FrameBuffer(RequestMemory? memory = null)
{
    private byte[] _bytes = [];
    private int _start;
    private int _end;
    private long _reserved;

    public ReadOnlySpan<byte> Bytes
    {
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        get => new(_bytes, _start, _end - _start);
    }

    /// <summary>The same bytes, for a caller that passes them to another thread.</summary>
    public ReadOnlySequence<byte> Sequence => new(_bytes, _start, _end - _start);

    /// <summary>The length that the first frame announces; 0 until that has arrived.</summary>
    public uint Announced
    {
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        get => _end - _start < sizeof(int) ? 0 : BinaryPrimitives.ReadUInt32BigEndian(Bytes);
    }

    /// <summary>The bytes that the first frame still lacks.</summary>
    public long Missing
    {
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        get => sizeof(int) + (long)Announced - (_end - _start);
    }

    public bool HasFrame => Missing <= 0;

    /// <summary>The memory that counts for this buffer.</summary>
    public long Size => Math.Max(_bytes.Length, _reserved);

    /// <summary>The size of the array that the whole first frame needs.</summary>
    public long Needed => (long)System.Numerics.BitOperations.RoundUpToPowerOf2(sizeof(int) + (ulong)Announced);

    public bool HoldsNothing => _start == _end && Size <= RequestMemory.Tiny;

    public bool IsReserved => _reserved > 0;

    /// <summary>The bytes of the first frame that have their room, but have not arrived.</summary>
    public long Expected => Math.Min(Missing, _reserved - Bytes.Length);

    /// <summary>Counts so many bytes for the first frame, until it is removed.</summary>
    public void Reserve(long size) => Resize(_bytes, size);

    /// <summary>The first frame, without its length.</summary>
    public ReadOnlySpan<byte> Frame => Bytes.Slice(sizeof(int), (int)Announced);

    // The array grows with the bytes that arrive, and not by the length that a client announces.
    public void Append(ReadOnlySpan<byte> bytes)
    {
        if (_bytes.Length - _end < bytes.Length)
            MoveTo(LargeArray.Rent(Bytes.Length + bytes.Length));
        bytes.CopyTo(_bytes.AsSpan(_end));
        _end += bytes.Length;
    }

    /// <summary>Moves all bytes of another buffer here. Both must count in the same memory.</summary>
    public void TakeAll(FrameBuffer other)
    {
        if (_start == _end)
        {
            (_bytes, _start, _end) = (other._bytes, other._start, other._end);
            (other._bytes, other._start, other._end) = ([], 0, 0);
            return;
        }

        Append(other.Bytes);
        other.Clear();
    }

    public void RemoveFrame() => Remove(sizeof(int) + (int)Announced);

    public void Clear() => Remove(Bytes.Length);

    public void Remove(int count)
    {
        _start += count;
        if (_reserved > 0)
            Resize(_bytes, reserved: 0);
        if (_start < _end)
            return;
        _start = _end = 0;
        if (_bytes.Length > RequestMemory.Tiny)
            MoveTo([]);
    }

    /// <summary>Gives up an array that is mostly empty, such as that between two pipelined large writes.</summary>
    public void Trim()
    {
        if (_bytes.Length > Math.Max(4L * Bytes.Length, RequestMemory.Small))
            MoveTo(LargeArray.Rent(Bytes.Length));
    }

    private void MoveTo(byte[] next)
    {
        Bytes.CopyTo(next);
        if (_bytes.Length > 0)
            ArrayPool<byte>.Shared.Return(_bytes);
        (_start, _end) = (0, _end - _start);
        Resize(next, _reserved);
    }

    private void Resize(byte[] bytes, long reserved)
    {
        var before = Size;
        (_bytes, _reserved) = (bytes, reserved);
        memory?.OnResized(before, Size);
    }
}

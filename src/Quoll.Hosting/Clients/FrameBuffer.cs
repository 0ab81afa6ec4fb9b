using System.Buffers;
using System.Buffers.Binary;

namespace Quoll.Hosting.Clients;

/// <summary>Joins received bytes into frames, each of which begins with its length. Takes no memory when empty.</summary>
internal sealed class FrameBuffer
{
    private byte[] _bytes = [];
    private int _start;
    private int _end;

    public ReadOnlySpan<byte> Bytes => _bytes.AsSpan(_start.._end);

    /// <summary>The length that the first frame announces; 0 until that has arrived.</summary>
    public uint Announced => _end - _start < sizeof(int) ? 0 : BinaryPrimitives.ReadUInt32BigEndian(Bytes);

    public bool HasFrame => _end - _start - sizeof(int) >= Announced;

    /// <summary>The first frame, without its length.</summary>
    public ReadOnlySpan<byte> Frame => Bytes.Slice(sizeof(int), (int)Announced);

    // The array grows with the bytes that arrive, and not by the length that a client announces.
    public void Append(ReadOnlySpan<byte> bytes)
    {
        if (_bytes.Length - _end < bytes.Length)
            MoveTo(ArrayPool<byte>.Shared.Rent(Bytes.Length + bytes.Length));
        bytes.CopyTo(_bytes.AsSpan(_end));
        _end += bytes.Length;
    }

    public void RemoveFrame() => Remove(sizeof(int) + (int)Announced);

    public void Clear() => Remove(Bytes.Length);

    public void Remove(int count)
    {
        _start += count;
        if (_start == _end)
            MoveTo([]);
    }

    private void MoveTo(byte[] next)
    {
        Bytes.CopyTo(next);
        if (_bytes.Length > 0)
            ArrayPool<byte>.Shared.Return(_bytes);
        (_bytes, _start, _end) = (next, 0, _end - _start);
    }
}

using Quoll.Protocol.Platform;

namespace Quoll.Storage;

/// <summary>
/// Either writes a new file sequentially or reads an existing one, in aligned chunks as direct I/O requires. Each
/// written chunk is synced, so that the log's fsync never has to flush more of this file than one chunk.
/// </summary>
/// <param name="file">The file, which is disposed with this one.</param>
/// <param name="clock">Measures the disk's latency.</param>
internal sealed class ChunkedFile(IDiskFile file, TimeProvider clock) : IDiskFile
{
    private readonly PageBuffer _buffer = new(ChunkSize.Max);
    private readonly ChunkSize _size = new();
    private long _start;   // the buffer's offset in the file
    private int _count;

    public int Alignment => 1;

    public long Length => Math.Max(file.Length, End);

    private long End => _start + _count;

    public int Read(long offset, Span<byte> buffer)
    {
        var total = 0;
        while (total < buffer.Length && TryLoad(offset + total))
        {
            var from = (int)(offset + total - _start);
            var count = Math.Min(_count - from, buffer.Length - total);
            _buffer.Span.Slice(from, count).CopyTo(buffer[total..]);
            total += count;
        }

        return total;
    }

    public void Write(long offset, ReadOnlySpan<byte> bytes)
    {
        ArgumentOutOfRangeException.ThrowIfNotEqual(offset, End);
        while (!bytes.IsEmpty)
        {
            var count = Math.Min(_size.Next - _count, bytes.Length);
            bytes[..count].CopyTo(_buffer.Span[_count..]);
            bytes = bytes[count..];
            _count += count;
            if (_count < _size.Next)
                return;
            var begun = clock.GetTimestamp();
            Sync();
            _size.OnTransferred(clock.GetElapsedTime(begun));
            (_start, _count) = (End, 0);
        }
    }

    /// <summary>Writes the buffer first. A partial block is padded for the write, and then truncated.</summary>
    public void Sync()
    {
        var padding = -_count & (file.Alignment - 1);
        _buffer.Span.Slice(_count, padding).Clear();
        file.Write(_start, _buffer.Span[..(_count + padding)]);
        if (padding > 0)
            file.Truncate(End);
        file.Sync();
    }

    public bool TryReserve(long length) => throw new NotSupportedException();

    public void Truncate(long length) => throw new NotSupportedException();

    public void Dispose()
    {
        file.Dispose();
        _buffer.Dispose();
    }

    /// <summary>Brings the byte at this offset into the buffer; false if the file ends before it.</summary>
    private bool TryLoad(long offset)
    {
        if (offset >= _start && offset < End)
            return true;
        var (start, begun) = (offset & -file.Alignment, clock.GetTimestamp());
        _count = file.Read(start, _buffer.Span[.._size.Next]);
        _start = start;
        _size.OnTransferred(clock.GetElapsedTime(begun));
        return offset < End;
    }
}

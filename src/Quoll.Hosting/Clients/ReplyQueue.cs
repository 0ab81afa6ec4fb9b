using Quoll.Core;

namespace Quoll.Hosting.Clients;

/// <summary>Bytes for a client. Without an owner they are a batch's, and valid only until that is sent.</summary>
internal readonly record struct ReplyPart(ReadOnlyMemory<byte> Bytes, SharedBytes? Owner = null, bool IsCopy = false);

/// <summary>Replies and events for one client, in order. One thread at a time uses a queue.</summary>
internal sealed class ReplyQueue(ReplyMemory memory)
{
    /// <summary>An empty queue keeps no larger array.</summary>
    private const int KeptParts = 64;

    /// <summary>Copying so many bytes is faster than a system call for each of their parts.</summary>
    private const int JoinedAtOnce = 64 * 1024;

    [ThreadStatic]
    private static byte[]? _joined;

    private ReplyPart[] _parts = [];
    private int _start;
    private int _end;

    public long Length { get; private set; }

    /// <summary>The bytes that were copied for this client alone.</summary>
    public long Copied { get; private set; }

    private ReadOnlySpan<ReplyPart> Parts => _parts.AsSpan(_start.._end);

    /// <summary>Returns the first bytes in one piece. They are valid until this thread's next call.</summary>
    public ReadOnlySpan<byte> Peek(int max)
    {
        var (first, count) = (Parts[0].Bytes, (int)Math.Min(Length, Math.Min(max, JoinedAtOnce)));
        if (first.Length >= count)
            return first.Span[..Math.Min(first.Length, max)];
        var room = (_joined ??= new byte[JoinedAtOnce]).AsSpan(0, count);
        for (var i = _start; !room.IsEmpty; i++)
        {
            var bytes = _parts[i].Bytes.Span[..Math.Min(_parts[i].Bytes.Length, room.Length)];
            bytes.CopyTo(room);
            room = room[bytes.Length..];
        }

        return _joined.AsSpan(0, count);
    }

    public void Add(in ReplyPart part)
    {
        if (_end == _parts.Length)
        {
            var larger = new ReplyPart[Math.Max(2 * Parts.Length, 1)];
            Parts.CopyTo(larger);
            (_parts, _start, _end) = (larger, 0, _end - _start);
        }

        _parts[_end++] = part;
        Length += part.Bytes.Length;
        Copied += part.IsCopy ? part.Bytes.Length : 0;
        if (part.Owner is { } owner)
            memory.Hold(owner);
    }

    /// <summary>Copies the bytes of batches among the last parts. False if there is no memory for that.</summary>
    public bool TryKeepLast(int count)
    {
        foreach (ref var part in _parts.AsSpan(Math.Max(_end - count, _start).._end))
        {
            if (part.Owner is not null)
                continue;
            if (memory.IsExhausted)
                return false;
            var copy = new SharedBytes(part.Bytes.ToArray());
            memory.Hold(copy);
            Copied += copy.Length;
            part = new ReplyPart(copy.Memory, copy, IsCopy: true);
        }

        return true;
    }

    /// <summary>Removes so many bytes from the beginning.</summary>
    public void Remove(long count)
    {
        Length -= count;
        for (; count > 0; _parts[_start++] = default)
        {
            ref var first = ref _parts[_start];
            Copied -= first.IsCopy ? Math.Min(count, first.Bytes.Length) : 0;
            if (count < first.Bytes.Length)
            {
                first = first with { Bytes = first.Bytes[(int)count..] };
                return;
            }

            count -= first.Bytes.Length;
            if (first.Owner is { } owner)
                memory.Release(owner);
        }

        if (_start < _end)
            return;
        _start = _end = 0;
        if (_parts.Length > KeptParts)
            _parts = [];
    }

    public void Clear() => Remove(Length);

    public void MoveTo(ReplyQueue other)
    {
        foreach (ref readonly var part in Parts)
            other.Add(part);
        Clear();
    }
}

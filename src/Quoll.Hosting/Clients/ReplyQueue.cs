using System.Runtime.CompilerServices;

namespace Quoll.Hosting.Clients;

/// <summary>Replies and events for one client, in order. One thread at a time uses a queue.</summary>
internal sealed class ReplyQueue(ReplyMemory memory)
{
    /// <summary>An empty queue keeps no larger array.</summary>
    private const int KeptParts = 16;

    /// <summary>Copying so many bytes is faster than a system call for each of their parts.</summary>
    private const int JoinedAtOnce = 64 * 1024;

    [ThreadStatic]
    private static byte[]? _joined;

    private ReplyPart[] _parts = [];
    private int _start;
    private int _end;
    private bool _isLastBegun;   // some bytes of the last part are sent

    public long Length { get; private set; }

    public int Count => _end - _start;

    private ReadOnlySpan<ReplyPart> Parts
    {
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        get => new(_parts, _start, _end - _start);
    }

    /// <summary>Returns the first bytes in one piece. They are valid until this thread's next call.</summary>
    public ReadOnlySpan<byte> Peek(int max)
    {
        var (first, count) = (Parts[0].Bytes, (int)Math.Min(Length, Math.Min(max, JoinedAtOnce)));
        if (first.Length >= count && Parts[0].Selection is null)
            return first.Span[..Math.Min(first.Length, max)];
        var room = (_joined ??= new byte[JoinedAtOnce]).AsSpan(0, count);
        for (var i = _start; !room.IsEmpty; i++)
        {
            var length = Math.Min(_parts[i].Length, room.Length);
            _parts[i].CopyTo(room[..length]);
            room = room[length..];
        }

        return _joined.AsSpan(0, count);
    }

    /// <summary>Returns some first parts that are too long to copy them; none if <see cref="Peek"/> is faster.</summary>
    public ReadOnlySpan<ReplyPart> PeekParts(int max, out int length)
    {
        const int MaxParts = 32, MinAverage = 1024;
        var count = length = 0;
        if (Length <= MinAverage)
            return [];
        while (count < Math.Min(Parts.Length, MaxParts) && Parts[count] is { Selection: null } next
            && next.Length <= max - length)
            length += Parts[count++].Length;
        return count > 1 && length > count * MinAverage ? Parts[..count] : [];
    }

    /// <summary>Returns this queue's share of <see cref="ReplyMemory.Bytes"/>.</summary>
    public long MeasureHeld()
    {
        var held = 0L;
        foreach (ref readonly var part in Parts)
            held += ReplyMemory.ShareOf(part);
        return held;
    }

    public void Add(in ReplyPart part)
    {
        Length += part.Length;
        if (part.Owner is { HasEvents: true } && Parts is [.., var last] && last.Owner == part.Owner && !_isLastBegun)
        {
            memory.Release(last);
            memory.Hold(_parts[_end - 1] = last.Join(part));
            return;
        }

        if (_end == _parts.Length)
        {
            var larger = new ReplyPart[Math.Max(2 * Parts.Length, 1)];
            Parts.CopyTo(larger);
            (_parts, _start, _end) = (larger, 0, _end - _start);
        }

        _parts[_end++] = part;
        _isLastBegun = false;
        memory.Hold(part);
    }

    /// <summary>Keeps the bytes of a batch among the last parts. False if there is no memory for that.</summary>
    public bool TryKeepLast(int count)
    {
        // The part before them can no longer grow.
        for (var i = Math.Max(_end - count - 1, _start); i < _end && count > 0; i++)
        {
            ref var part = ref _parts[i];
            if (part.Owner is { HasEvents: false })
                continue;
            if (memory.IsExhausted)
                return false;
            memory.Release(part);
            memory.Hold(part = part.Keep(mayGrow: i == _end - 1));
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
            if (count < first.Length)
            {
                first = first.Remove((int)count);
                _isLastBegun = _start == _end - 1;
                return;
            }

            count -= first.Length;
            memory.Release(first);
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
        // A part's selection can grow in the other queue, so this one must release it first.
        for (; _start < _end; _parts[_start++] = default)
        {
            Length -= _parts[_start].Length;
            memory.Release(_parts[_start]);
            other.Add(_parts[_start]);
        }

        Clear();
    }
}

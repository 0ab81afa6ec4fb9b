using System.Buffers.Binary;
using System.Collections;

namespace Quoll.Core;

/// <summary>
/// Says which frames of a range of events one client receives. Clients with different watches thus share the bytes of
/// the events, and each needs about one bit for an event.
/// </summary>
internal sealed class EventSelection
{
    /// <summary>An event is longer than this, so at most one begins within the bytes of each bit.</summary>
    private const int BytesOfBit = 32;

    private const int MinGrowth = 256;
    private const int Overhead = 96;

    private readonly BitArray _skipped = new(0);
    private (int At, int EndOfFrame) _next;

    /// <summary>The bytes of the range that are not for this client, or that it has received.</summary>
    public int Omitted { get; private set; }

    /// <summary>The memory of this selection, in bytes.</summary>
    public int Size => Overhead + (_skipped.Length / 8);

    /// <summary>Leaves out the frames between two offsets of the range.</summary>
    public void Skip(int from, int to)
    {
        if (_skipped.Length < to / BytesOfBit)
            _skipped.Length = ((to + (to / 4)) / BytesOfBit) + MinGrowth;
        for (var bit = from / BytesOfBit; bit < to / BytesOfBit; bit++)
            _skipped[bit] = true;
        Omitted += to - from;
    }

    /// <summary>Leaves out the same frames as a later selection, whose range begins at an offset of this one.</summary>
    public void Append(EventSelection later, ReadOnlySpan<byte> events, int offset)
    {
        for (var at = 0; at < events.Length; at += LengthAt(events, at))
        {
            if (later.IsSkipped(at))
                Skip(offset + at, offset + at + LengthAt(events, at));
        }
    }

    /// <summary>Fills a buffer with the next bytes for the client.</summary>
    public void CopyTo(ReadOnlySpan<byte> events, Span<byte> target)
    {
        for (var next = _next; !target.IsEmpty;)
        {
            var bytes = Take(events, ref next, target.Length);
            bytes.CopyTo(target);
            target = target[bytes.Length..];
        }
    }

    public void Remove(ReadOnlySpan<byte> events, int count)
    {
        Omitted += count;
        while (count > 0)
            count -= Take(events, ref _next, count).Length;
    }

    private static int LengthAt(ReadOnlySpan<byte> events, int at) =>
        sizeof(int) + BinaryPrimitives.ReadInt32BigEndian(events[at..]);

    private bool IsSkipped(int at) => at / BytesOfBit < _skipped.Length && _skipped[at / BytesOfBit];

    private ReadOnlySpan<byte> Take(ReadOnlySpan<byte> events, scoped ref (int At, int EndOfFrame) next, int max)
    {
        while (next.At == next.EndOfFrame)
        {
            next.EndOfFrame += LengthAt(events, next.At);
            if (IsSkipped(next.At))
                next.At = next.EndOfFrame;
        }

        var bytes = events.Slice(next.At, Math.Min(max, next.EndOfFrame - next.At));
        next.At += bytes.Length;
        return bytes;
    }
}

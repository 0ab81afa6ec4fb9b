using Quoll.Protocol;

namespace Quoll.Core.Requests;

/// <summary>
/// The changes of this server's clients that are not applied yet, in order. A forwarded change keeps its body, so that
/// it can be sent to the next leader.
/// </summary>
internal sealed class PendingWrites
{
    /// <summary>A larger buffer is freed when it is empty.</summary>
    private const int KeptCapacity = 4 * 1024 * 1024;

    private readonly Queue<PendingWrite> _writes = new();
    private byte[] _bodies = [];
    private int _start;

    public int Count => _writes.Count;

    /// <summary>The size of the bodies.</summary>
    public int Bytes { get; private set; }

    public ReadOnlySpan<byte> FirstBody => _bodies.AsSpan(_start, _writes.Peek().Bytes);

    public bool TryPeek(out PendingWrite write) => _writes.TryPeek(out write);

    /// <param name="write">The change.</param>
    /// <param name="body">Its request.</param>
    /// <param name="newest">The newest transaction that this server knows.</param>
    public void Add(in PendingWrite write, ReadOnlySpan<byte> body, Zxid newest)
    {
        if (write.Zxid != 0)
        {
            _writes.Enqueue(write with { Bytes = 0 });
            return;
        }

        Reserve(body.Length);
        body.CopyTo(_bodies.AsSpan(_start + Bytes));
        Bytes += body.Length;
        _writes.Enqueue(write with { Bytes = body.Length, After = newest.Value });
    }

    public void RemoveFirst()
    {
        var length = _writes.Dequeue().Bytes;
        Bytes -= length;
        _start = Bytes == 0 ? 0 : _start + length;
        if (Bytes == 0 && _bodies.Length > KeptCapacity)
            _bodies = [];
    }

    // Half of the buffer stays free after a move, so that each byte is moved about once.
    private void Reserve(int length)
    {
        if (_bodies.Length - _start - Bytes >= length)
            return;
        var needed = Math.Min(2L * ((long)Bytes + length), Array.MaxLength);
        var next = _bodies.Length >= needed ? _bodies : LargeArray.Zeroed<byte>((int)Math.Max(needed, 4096));
        _bodies.AsSpan(_start, Bytes).CopyTo(next);
        (_bodies, _start) = (next, 0);
    }
}

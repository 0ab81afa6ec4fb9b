using Quoll.Protocol;

namespace Quoll.Core;

/// <summary>
/// Collects the events of many steps, without the replies between them. A watcher that falls behind then needs one
/// range for each block. With a range for each step, a thousand watchers would need 80 KB for each event of 40 bytes.
/// </summary>
internal sealed class EventBlock
{
    private byte[] _bytes = [];

    /// <summary>The block that contains the last event. Its first <see cref="Length"/> bytes never change.</summary>
    public SharedBytes? Bytes { get; private set; }

    public int Length { get; private set; }

    public void Append(ReadOnlySpan<byte> frame, int blockSize)
    {
        if (Length + frame.Length > _bytes.Length)
        {
            _bytes = LargeArray.Uninitialized(Math.Max(blockSize, frame.Length));
            (Bytes, Length) = (new SharedBytes(_bytes) { HasEvents = true }, 0);
        }

        frame.CopyTo(_bytes.AsSpan(Length));
        Length += frame.Length;
    }
}

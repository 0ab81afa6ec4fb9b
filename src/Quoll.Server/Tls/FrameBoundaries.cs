namespace Quoll.Server.Tls;

/// <summary>Finds the ends of frames in bytes that arrive in any pieces. Each frame begins with its length.</summary>
internal sealed class FrameBoundaries
{
    private int _lengthBytesSeen;
    private int _bodyBytesLeft;

    /// <summary>Passes over bytes up to the end of the current frame at most, and returns their number.</summary>
    public int Advance(ReadOnlySpan<byte> bytes)
    {
        var count = 0;
        for (; _lengthBytesSeen < sizeof(int); _lengthBytesSeen++)
        {
            if (count == bytes.Length)
                return count;
            _bodyBytesLeft = (_bodyBytesLeft << 8) | bytes[count++];
        }

        var body = Math.Min(_bodyBytesLeft, bytes.Length - count);
        _bodyBytesLeft -= body;
        if (_bodyBytesLeft == 0)
            _lengthBytesSeen = 0;
        return count + body;
    }
}

namespace Quoll.TestKit;

/// <summary>The delays that a client's link and its pause add to its <see cref="ClientScript.ReadRate"/>.</summary>
internal sealed class ReadDelays(ClientScript script)
{
    private long _read;

    /// <summary>Returns the delay of the next bytes that the client reads.</summary>
    public TimeSpan Next(int bytes, TimeSpan now)
    {
        var pauses = _read < script.PausesAfter && _read + bytes >= script.PausesAfter;
        _read += bytes;
        return pauses ? TimeSpan.FromMilliseconds(script.Timeout / 6) : script.Link?.Carry(bytes, now) ?? TimeSpan.Zero;
    }
}

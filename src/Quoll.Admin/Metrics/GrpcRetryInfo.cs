namespace Quoll.Admin.Metrics;

/// <summary>Finds the <c>RetryInfo</c> among the details of a <c>google.rpc.Status</c>.</summary>
internal static class GrpcRetryInfo
{
    private const int LengthDelimited = 2;

    /// <summary>Returns null if the status, in Base64, names no delay or is malformed.</summary>
    public static TimeSpan? DelayIn(string header)
    {
        try
        {
            var status = Convert.FromBase64String(header.PadRight((header.Length + 3) / 4 * 4, '='));
            var info = Fields(status, 3).Select(detail => detail.Bytes)
                .FirstOrDefault(any => Field(any, 1).Bytes.AsSpan().EndsWith("/google.rpc.RetryInfo"u8));
            if (info is null)
                return null;
            var duration = Field(Field(info, 2).Bytes, 1).Bytes;
            var (seconds, nanoseconds) = (Field(duration, 1).Value, Field(duration, 2).Value);
            return TimeSpan.FromSeconds(seconds + (nanoseconds / 1e9));
        }
        catch (Exception e) when (e is FormatException or EndOfStreamException)
        {
            return null;
        }
    }

    private static (int Value, byte[] Bytes) Field(byte[] message, int number) =>
        Fields(message, number).LastOrDefault((0, []));

    // These messages have only varints and length-delimited fields.
    private static IEnumerable<(int Value, byte[] Bytes)> Fields(byte[] message, int number)
    {
        using var reader = new BinaryReader(new MemoryStream(message));
        while (reader.BaseStream.Position < message.Length)
        {
            var (tag, value) = (reader.Read7BitEncodedInt(), reader.Read7BitEncodedInt());
            var bytes = (tag & 7) == LengthDelimited ? reader.ReadBytes(Math.Clamp(value, 0, message.Length)) : [];
            if (tag >> 3 == number)
                yield return (value, bytes);
        }
    }
}

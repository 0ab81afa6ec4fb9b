namespace Quoll.Recipes;

/// <summary>
/// The largest data of a request. A server closes the connection of a client that sends more, and would do so on each retry.
/// </summary>
internal static class Limits
{
    // Servers accept 2^20 - 1 bytes by default, including everything else in the request.
    public const int MaxBytes = 1_000_000;

    public static void ValidateData(ReadOnlyMemory<byte> data)
    {
        if (data.Length > MaxBytes)
            throw new ArgumentException(
                $"The data is too large: {data.Length} bytes, and the limit is {MaxBytes}.", nameof(data));
    }
}

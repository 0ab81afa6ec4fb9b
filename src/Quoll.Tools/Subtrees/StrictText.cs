using System.Text;

namespace Quoll.Tools.Subtrees;

/// <summary>Reads text that becomes the data of znodes. Bytes that are not UTF-8 are refused, and never replaced.</summary>
internal static class StrictText
{
    // With a mark of its own, a reader keeps this encoding if the text begins with the mark of UTF-8.
    private static readonly UTF8Encoding Strict = new(encoderShouldEmitUTF8Identifier: true, throwOnInvalidBytes: true);

    /// <summary>Also reads UTF-16 that begins with its mark.</summary>
    public static StreamReader Open(Stream bytes) => new(bytes, Strict, detectEncodingFromByteOrderMarks: true);

    /// <exception cref="CopyException">This line or one soon after it is not UTF-8.</exception>
    public static async ValueTask<string?> ReadLineAsync(TextReader lines, CancellationToken stop)
    {
        try
        {
            return await lines.ReadLineAsync(stop);
        }
        catch (DecoderFallbackException e)
        {
            throw new CopyException(
                $"The input is not UTF-8: it has the bytes {Convert.ToHexString(e.BytesUnknown ?? [])}. Save it as UTF-8. An editor on "
                + "Windows may have saved it as ANSI (Windows-1252).");
        }
    }
}

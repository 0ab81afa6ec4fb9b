using System.Text;

namespace Quoll.Tools.Subtrees;

/// <summary>Reads text that becomes the data of znodes. Bytes that are not UTF-8 are refused.</summary>
internal static class StrictText
{
    // Marks invalid bytes, so that a script can still skip a comment that has some. U+FFFD may occur in valid text.
    private const string Invalid = "\uFFFF\uFFFE";

    private static readonly Encoding Marking =
        Encoding.GetEncoding("utf-8", EncoderFallback.ExceptionFallback, new DecoderReplacementFallback(Invalid));

    /// <summary>Also reads UTF-16 with a byte order mark. Pass each line to <see cref="Check"/> before use.</summary>
    public static StreamReader Open(Stream bytes, bool leaveOpen = false) =>
        new(bytes, Marking, detectEncodingFromByteOrderMarks: true, bufferSize: 16 * 1024, leaveOpen);

    /// <exception cref="CopyException">The line was not UTF-8.</exception>
    public static void Check(string line, int number)
    {
        if (line.Contains(Invalid, StringComparison.Ordinal))
        {
            throw new CopyException(
                $"The input is not UTF-8 in line {number}. Save it as UTF-8. "
                + "An editor on Windows may have saved it as ANSI (Windows-1252).");
        }
    }
}

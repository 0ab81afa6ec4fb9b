using System.Globalization;
using System.Text;

namespace Quoll.Differential.Wire;

/// <summary>Converts between texts and bytes that need not be valid UTF-8.</summary>
internal static class WireText
{
    /// <summary>A buffer or string as readable text. Different bytes give different texts.</summary>
    public static string Shown(this BytesReader reader) => Show(reader.Buffer());

    public static string Show(byte[]? bytes)
    {
        if (bytes is null)
            return "null";

        if (bytes.Length > 256)
            return string.Create(CultureInfo.InvariantCulture, $"[{bytes.Length} bytes, sum {Checksum(bytes):x16}]");

        var text = new StringBuilder("\"");
        foreach (var b in bytes)
        {
            if (b is >= 0x20 and < 0x7f and not (byte)'"' and not (byte)'\\')
                text.Append((char)b);
            else
                text.Append(CultureInfo.InvariantCulture, $"\\x{b:x2}");
        }

        return text.Append('"').ToString();
    }

    /// <summary>
    /// Encodes UTF-8, except that a lone U+DC80 to U+DCFF stands for the raw byte 0x80 to 0xFF. So a generated text can contain invalid
    /// UTF-8.
    /// </summary>
    public static byte[] Encode(string value)
    {
        var bytes = new List<byte>(value.Length);
        Span<byte> four = stackalloc byte[4];
        for (var rest = value.AsSpan(); rest.Length > 0;)
        {
            if (Rune.DecodeFromUtf16(rest, out var rune, out var used) == System.Buffers.OperationStatus.Done)
                bytes.AddRange(four[..rune.EncodeToUtf8(four)]);
            else
                bytes.Add((byte)rest[0]);

            rest = rest[used..];
        }

        return [.. bytes];
    }

    // FNV-1a. Long values are compared by it, and not printed.
    private static ulong Checksum(byte[] bytes)
    {
        var hash = 14695981039346656037UL;
        foreach (var b in bytes)
            hash = (hash ^ b) * 1099511628211UL;

        return hash;
    }
}

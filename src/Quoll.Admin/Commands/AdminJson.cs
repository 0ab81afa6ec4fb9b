using System.Buffers;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.RegularExpressions;

namespace Quoll.Admin.Commands;

/// <summary>Writes JSON as Apache's admin server lays it out, because some scripts search the text for <c>"error" : null</c>.</summary>
internal static partial class AdminJson
{
    private static readonly JsonWriterOptions Options = new() { Indented = true, Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    public static string Write(Action<Utf8JsonWriter> write) => string.Concat(Pieces([write]));

    /// <summary>Runs the steps that write an object's fields only as fast as the caller takes the text.</summary>
    public static IEnumerable<string> Pieces(IEnumerable<Action<Utf8JsonWriter>> steps)
    {
        const int PieceLength = 16 * 1024;
        var bytes = new ArrayBufferWriter<byte>();
        using var json = new Utf8JsonWriter(bytes, Options);
        json.WriteStartObject();
        foreach (var step in steps)
        {
            if (bytes.WrittenCount + json.BytesPending > PieceLength)
                yield return Take();
            step(json);
        }

        json.WriteEndObject();
        yield return Take();

        string Take()
        {
            json.Flush();
            var text = Name().Replace(Encoding.UTF8.GetString(bytes.WrittenSpan), "$1 :");
            bytes.ResetWrittenCount();
            return text;
        }
    }

    // Each name begins a line, and no value has a line end.
    [GeneratedRegex("""^( *"(?:[^"\\]|\\.)*"):""", RegexOptions.Multiline)]
    private static partial Regex Name();
}

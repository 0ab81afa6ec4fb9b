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

    public static string Write(Action<Utf8JsonWriter> write)
    {
        var bytes = new ArrayBufferWriter<byte>();
        using (var json = new Utf8JsonWriter(bytes, Options))
        {
            json.WriteStartObject();
            write(json);
            json.WriteEndObject();
        }

        return Name().Replace(Encoding.UTF8.GetString(bytes.WrittenSpan), "$1 :");
    }

    // Each name begins a line, and no value has a line end.
    [GeneratedRegex("""^( *"(?:[^"\\]|\\.)*"):""", RegexOptions.Multiline)]
    private static partial Regex Name();
}

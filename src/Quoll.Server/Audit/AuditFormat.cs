using System.Buffers;
using System.Globalization;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;

namespace Quoll.Server.Audit;

/// <summary>
/// Encodes lines of the audit log: as JSON, or as Apache's server writes them with the logging configuration that it is shipped with.
/// </summary>
internal sealed class AuditFormat(bool isJson)
{
    private static readonly JsonWriterOptions Readable = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };
    private readonly ArrayBufferWriter<byte> _bytes = new();
    private readonly StringBuilder _text = new();

    /// <summary>The lines added since the last <see cref="Clear"/>.</summary>
    public ReadOnlySpan<byte> Written => _bytes.WrittenSpan;

    public void Clear() => _bytes.ResetWrittenCount();

    public void Add(DateTimeOffset time, AuditLine line)
    {
        if (isJson)
            AddJson(time, line);
        else
            AddText(time, line);
        _bytes.Write("\n"u8);
    }

    private void AddText(DateTimeOffset time, AuditLine line)
    {
        _text.Clear().Append(time.ToString("yyyy-MM-dd HH:mm:ss,fff", CultureInfo.InvariantCulture));
        _text.Append(line.Result == AuditLine.Failure ? " ERROR" : " INFO").Append(" o.a.z.a.Slf4jAuditLogger: ");
        Append("session", line.Session);
        Append("user", string.Join(',', line.Users));
        foreach (var (name, value) in FieldsAfterUsers(line))
            Append(name, value);
        _text.Length--;
        Encoding.UTF8.GetBytes(_text.ToString(), _bytes);
    }

    private void Append(string name, string? value)
    {
        if (value is null)
            return;
        _text.Append(name).Append('=');
        foreach (var character in value)
            AppendEscaped(character);
        _text.Append('\t');
    }

    // Otherwise a client could write a line of its own into the log, by a path with a line feed.
    private void AppendEscaped(char character)
    {
        if (!char.IsControl(character))
            _text.Append(character);
        else if (character is '\t' or '\n' or '\r')
            _text.Append(character switch { '\t' => "\\t", '\n' => "\\n", _ => "\\r" });
        else
            _text.Append(CultureInfo.InvariantCulture, $"\\x{(int)character:X2}");
    }

    private void AddJson(DateTimeOffset time, AuditLine line)
    {
        using var json = new Utf8JsonWriter(_bytes, Readable);
        json.WriteStartObject();
        json.WriteString("time", time.ToUniversalTime().ToString("yyyy-MM-ddTHH:mm:ss.fffZ", CultureInfo.InvariantCulture));
        Write("session", line.Session);
        json.WriteStartArray("user");
        foreach (var user in line.Users)
            json.WriteStringValue(user);
        json.WriteEndArray();
        foreach (var (name, value) in FieldsAfterUsers(line))
            Write(name, value);
        json.WriteEndObject();

        void Write(string name, string? value)
        {
            if (value is not null)
                json.WriteString(name, value);
        }
    }

    private static (string Name, string? Value)[] FieldsAfterUsers(AuditLine line) =>
    [
        ("ip", line.Address), ("operation", line.Operation), ("znode", line.Znode), ("znode_type", line.ZnodeType),
        ("acl", line.Acl), ("result", line.Result), ("reason", line.Reason),
    ];
}

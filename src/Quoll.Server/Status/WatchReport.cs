using System.Globalization;
using System.Text;
using System.Text.Json;
using Quoll.Core;

namespace Quoll.Server.Status;

/// <summary>
/// The answers to <c>wchs</c>, <c>wchc</c> and <c>wchp</c>. As in Apache's server, they cover data watches only.
/// </summary>
internal sealed class WatchReport(PathScan watches)
{
    public static Func<string> Summary(Introspection about)
    {
        var (connections, paths, watches) = about.DataWatches;
        return () => $"{connections} connections watching {paths} paths\nTotal watches:{watches}\n";
    }

    /// <summary>Writes the paths of each session.</summary>
    public static void Write(Utf8JsonWriter json, string name, IEnumerable<(long Session, List<byte[]> Paths)> paths)
    {
        json.WriteStartObject(name);
        foreach (var (session, own) in paths)
        {
            json.WriteStartArray($"{session}");
            foreach (var path in own)
                json.WriteStringValue(path);
            json.WriteEndArray();
        }

        json.WriteEndObject();
    }

    public void WriteByConnection(Utf8JsonWriter json) => Write(json, "session_id_to_watched_paths", watches.BySession);

    public void WriteByPath(Utf8JsonWriter json)
    {
        json.WriteStartObject("path_to_session_ids");
        foreach (var path in Paths())
        {
            json.WriteStartArray(path.Key);
            foreach (var session in path)
                json.WriteNumberValue(session);
            json.WriteEndArray();
        }

        json.WriteEndObject();
    }

    public string ByConnection()
    {
        var text = new StringBuilder();
        foreach (var (session, paths) in watches.BySession)
        {
            text.Append(CultureInfo.InvariantCulture, $"0x{session:x}\n");
            foreach (var path in paths)
                text.Append('\t').Append(Encoding.UTF8.GetString(path)).Append('\n');
        }

        return text.Append('\n').ToString();
    }

    public string ByPath()
    {
        var text = new StringBuilder();
        foreach (var path in Paths())
        {
            text.Append(path.Key).Append('\n');
            foreach (var session in path)
                text.Append(CultureInfo.InvariantCulture, $"\t0x{session:x}\n");
        }

        return text.Append('\n').ToString();
    }

    private IEnumerable<IGrouping<string, long>> Paths() =>
        (from watching in watches.BySession
         from path in watching.Paths
         group watching.Session by Encoding.UTF8.GetString(path)).OrderBy(path => path.Key, StringComparer.Ordinal);
}

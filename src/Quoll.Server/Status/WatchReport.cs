using System.Text;
using System.Text.Json;
using Quoll.Core;

namespace Quoll.Server.Status;

/// <summary>
/// The answers to <c>wchs</c>, <c>wchc</c> and <c>wchp</c>. As in Apache's server, they cover data watches only.
/// The long ones are produced while they are sent.
/// </summary>
internal sealed class WatchReport(PathScan watches)
{
    public static Func<string> Summary(Introspection about)
    {
        var (connections, paths, watches) = about.DataWatches;
        return () => $"{connections} connections watching {paths} paths\nTotal watches:{watches}\n";
    }

    /// <summary>Returns the steps that write the paths of each session.</summary>
    public static IEnumerable<Action<Utf8JsonWriter>> Write(string name, PathScan paths) => Lists(
        name, paths.BySession.Select(own => ($"{own.Session}", own.Paths)), (json, path) => json.WriteStringValue(path));

    public IEnumerable<Action<Utf8JsonWriter>> WriteByConnection() => Write("session_id_to_watched_paths", watches);

    public IEnumerable<Action<Utf8JsonWriter>> WriteByPath() =>
        Lists("path_to_session_ids", Paths(), (json, session) => json.WriteNumberValue(session));

    public IEnumerable<string> ByConnection() => watches.BySession
        .SelectMany(own => own.Paths.Select(LineOf).Prepend($"0x{own.Session:x}\n"))
        .Append("\n");

    public IEnumerable<string> ByPath() => Paths()
        .SelectMany(each => each.Sessions.Select(session => $"\t0x{session:x}\n").Prepend($"{each.Path}\n"))
        .Append("\n");

    public static string LineOf(byte[] path) => $"\t{Encoding.UTF8.GetString(path)}\n";

    private static IEnumerable<Action<Utf8JsonWriter>> Lists<T>(
        string name, IEnumerable<(string Key, List<T> Items)> lists, Action<Utf8JsonWriter, T> write)
    {
        yield return json => json.WriteStartObject(name);
        foreach (var (key, items) in lists)
        {
            yield return json => json.WriteStartArray(key);
            foreach (var item in items)
                yield return json => write(json, item);
            yield return json => json.WriteEndArray();
        }

        yield return json => json.WriteEndObject();
    }

    // Sorting in place takes a fraction of the memory that groups would.
    private IEnumerable<(string Path, List<long> Sessions)> Paths()
    {
        var all = new List<(byte[] Path, long Session)>(watches.Count);
        all.AddRange(from own in watches.BySession from path in own.Paths select (path, own.Session));
        all.Sort((one, other) => one.Path.AsSpan().SequenceCompareTo(other.Path));
        for (var next = 0; next < all.Count;)
        {
            var (path, sessions) = (all[next].Path, new List<long>());
            while (next < all.Count && all[next].Path.AsSpan().SequenceEqual(path))
                sessions.Add(all[next++].Session);
            sessions.Sort();
            yield return (Encoding.UTF8.GetString(path), sessions);
        }
    }
}

using System.Globalization;
using Quoll.Admin.Shapes;
using Quoll.Tools.StatusClient;
using Quoll.Tools.Survey;

namespace Quoll.Cli.Shell;

/// <summary>Draws the state of the servers, with the changes since the previous sample.</summary>
internal sealed class TopView(TopSample? before, TopSample now, bool isColoured, int columns = int.MaxValue)
{
    private const string Bold = "\e[1m";
    private const string Red = "\e[31m";
    private const string Green = "\e[32m";
    private const string Plain = "\e[0m";

    /// <summary>The lines of a table besides its rows: an empty one, the heads, and a remark.</summary>
    private const int Frame = 3;

    private static readonly string[] ServerHeads =
    [
        "SERVER", "ROLE", " CLIENTS", " REQUESTS/S", " OUTSTANDING", " LATENCY", " ZNODES", " ZXID", " BEHIND",
        "VERSION", " WATCHES", " MEMORY",
    ];

    private static readonly string[] ClientHeads =
        ["CLIENT", "SERVER", "SESSION", " REQUESTS/S", " QUEUED", " LATENCY avg/max", " CONNECTED", "LAST", " WATCHES"];

    private static readonly string[] LoadHeads = [" REQUESTS/S", "OPERATION", "PATH", "CLIENT", "SERVER"];

    /// <summary>If the rows do not suffice, clients and paths are left out; in a narrow terminal, columns.</summary>
    public IEnumerable<string> Draw(int rows)
    {
        var servers = now.State.Servers;
        var leader = servers.FirstOrDefault(server => server.Answer.Role == "leader")?.Answer.Name;
        var head = $"{servers.Count(server => server.Answer.Serves)} of {servers.Count} serve"
            + (leader is null ? "" : $", {leader} leads");
        var table = Table(
            ServerHeads, servers.Select(Row), " ZXID", " OUTSTANDING", " BEHIND", " ZNODES", " LATENCY", " WATCHES");
        var footnotes = table[0].Contains("LATENCY", StringComparison.Ordinal) ? Footnotes(now.State) : [];
        List<string> lines =
        [
            In(Bold, head), In(now.State.Headline.Weight == "ok" ? null : Red, now.State.Headline.Text), table[0],
            .. table.Skip(1).Zip(servers, (line, server) => In(ColourOf(server.Answer), line)),
            .. now.Notes.Concat(footnotes).SelectMany(note => note.Chunk(columns)).Select(part => new string(part)),
        ];
        var load = LoadLines(((rows - lines.Count) / 2) - Frame);
        return [.. lines, .. ClientLines(rows - lines.Count - load.Count - Frame), .. load];
    }

    public static string RoleOf(SurveyedServer server) => server.Answer switch
    {
        { Role: "silent" } silent => silent.IsAsked ? "no answer" : "unknown",
        { Role: "none" } => server.Asked.Mode == "read-only" ? "read-only" : "no quorum",
        var serving => serving.Role,
    };

    public static string LatencyOf(SurveyedServer server) => server.Answer is { Serves: true, LatencyMs: { } ms }
        ? string.Create(CultureInfo.InvariantCulture, $"{ms:0.0}ms{(server.Report is null ? "*" : "")}")
        : "";

    public static IEnumerable<string> Footnotes(EnsembleState state) =>
        state.Servers.Any(server => LatencyOf(server).EndsWith('*')) ? ["* may be the average since the start"] : [];

    private List<string> ClientLines(int room)
    {
        if (now.Total == 0)
            return [];
        var shown = now.Busiest(before).Take(room).Select(each => Row(each.Client, each.Rate)).ToList();
        var table = Table(ClientHeads, shown, " QUEUED", " CONNECTED", " LATENCY avg/max", "LAST", "SERVER");
        string[] remark = shown.Count < now.Total ? [$"{shown.Count} of {now.Total} clients"] : [];
        return shown.Count == 0 ? [.. remark] : ["", .. table, .. remark];
    }

    private List<string> LoadLines(int room)
    {
        var (load, shown) = (now.Load, now.Load.Rows.Take(room).ToList());
        if (shown.Count == 0)
            return [];
        var others = " REQUESTS/S".Length + shown.Max(row => Math.Max(row.Operation.Length, "OPERATION".Length))
            + shown.Max(row => ClientOf(row).Length) + 5;
        var rows = shown.Select(row => new[]
        {
            row.RequestsPerSecond.ToString("0.0", CultureInfo.InvariantCulture), row.Operation,
            EndOf(row.Path ?? "", Math.Max(columns - others, 12)), ClientOf(row), row.Server,
        });
        var part = load.More || shown.Count < load.Rows.Count ? $"the {shown.Count} busiest" : "all requests";
        var remark = $"{part} of the last {load.Seconds} s{(load.Sampled ? ", estimated from samples" : "")}";
        return ["", .. Table(LoadHeads, rows, "SERVER"), remark];
    }

    private static string ClientOf(LoadRow row) => row.Session is "" ? $"{row.Client}:*" : row.Client;

    private static string EndOf(string path, int room) => path.Length > room ? $"…{path[^(room - 1)..]}" : path;

    private List<string> Table(string[] heads, IEnumerable<string[]> rows, params string[] less) =>
        [.. TextTable.Write(heads, rows, columns, less).Select((line, place) => place == 0 ? In(Bold, line) : line)];

    private string In(string? colour, string text) => isColoured && colour is not null ? colour + text + Plain : text;

    private static string? ColourOf(ServerAnswer server) =>
        !server.Serves ? Red : server.Role == "leader" ? Green : null;

    private string[] Row(SurveyedServer server) =>
    [
        server.Answer.Name, RoleOf(server), server.Asked.Field("Connections"), Text(now.RateOf(server, before)),
        server.Asked.Field("Outstanding"), LatencyOf(server), Text(server.Answer.Znodes), server.Asked.Field("Zxid"),
        Behind(server.Asked), server.Answer.Program, Text(server.Answer.Watches),
        server.Answer.MemoryBytes is { } bytes ? $"{Text(bytes / (1 << 20))}MB" : "",
    ];

    private static string[] Row(ShellConnection client, double? rate) =>
    [
        client.Address, client.Server, client.Session, Text(rate), Text(client.Queued),
        $"{client.Field("avglat")}/{client.Field("maxlat")}", Duration(client.Age(DateTimeOffset.UtcNow)),
        client.Field("lop"), client.Field("watches"),
    ];

    /// <summary>The number of the others' changes that a server does not have yet. This is known only within an epoch.</summary>
    private string Behind(AskedServer server)
    {
        if (server.Zxid is not { } own || !server.HasOthers)
            return "";
        var max = now.State.Servers.Where(each => each.Asked.HasOthers).Max(each => each.Asked.Zxid ?? 0);
        return max >>> 32 == own >>> 32 ? (max - own).ToString(CultureInfo.InvariantCulture) : "an epoch";
    }

    private static string Text(double? number) => number?.ToString("0", CultureInfo.InvariantCulture) ?? "";

    public static string Duration(TimeSpan span) => span.TotalDays >= 1
        ? string.Create(CultureInfo.InvariantCulture, $"{(int)span.TotalDays}d {span.Hours}h")
        : string.Create(CultureInfo.InvariantCulture, $"{(int)span.TotalHours}:{span.Minutes:00}:{span.Seconds:00}");
}

using System.Globalization;
using Quoll.Admin.Shapes;
using Quoll.Tools.Findings;
using Quoll.Tools.StatusClient;
using Quoll.Tools.Survey;

namespace Quoll.Cli;

/// <summary>Draws the state of the servers, with the changes since the previous sample.</summary>
internal sealed class TopView(TopSample? before, TopSample now, bool isColoured, int columns = int.MaxValue)
{
    private const string Bold = "\e[1m";
    private const string Red = "\e[31m";
    private const string Green = "\e[32m";
    private const string Plain = "\e[0m";

    /// <summary>The lines of a table besides its rows: an empty one, the heads, and a remark.</summary>
    private const int Frame = 3;

    private static readonly string[] ClientHeads =
        ["CLIENT", "SERVER", "SESSION", " REQUESTS/S", " QUEUED", " LATENCY avg/max", " CONNECTED", "LAST", " WATCHES"];

    private static readonly string[] LoadHeads = [" REQUESTS/S", "OPERATION", "PATH", "CLIENT", "SERVER"];

    /// <summary>The first line counts only the named servers. Roles and latencies are those of <c>srvr</c>.</summary>
    public bool IsForScripts { get; init; }

    /// <summary>In the last column, the users shift no field that a script counts.</summary>
    public bool PutsUsersLast { get; init; }

    /// <summary>If the rows do not suffice, clients and paths are left out; in a narrow terminal, columns.</summary>
    public IEnumerable<ViewLine> Draw(int rows)
    {
        var (servers, headline) = (now.State.Servers, now.State.Headline);
        var latency = IsForScripts ? " LATENCY min/avg/max" : " LATENCY";
        string[] heads =
        [
            "SERVER", "ROLE", " CLIENTS", " REQUESTS/S", " OUTSTANDING", latency, " ZNODES", " ZXID", " BEHIND",
            "VERSION", " WATCHES", " MEMORY",
        ];
        var table = Table(
            heads, servers.Select(Row), " ZXID", " OUTSTANDING", " BEHIND", " ZNODES", latency, " WATCHES");
        var hasFootnotes = !IsForScripts && table[0].Contains(latency, StringComparison.Ordinal);
        var notes = Grouped(now.Notes).Concat(hasFootnotes ? Footnotes(now.State) : []);
        ViewLine[] gap = IsForScripts ? [new("", IsResult: true)] : [];
        List<ViewLine> lines =
        [
            new(In(Bold, Count()), IsResult: true),
            Addition(In(headline.Weight == Weight.Good ? null : Red, headline.Text)),
            .. gap, new(table[0], IsResult: true),
            .. servers.Zip(table.Skip(1), (each, line) => Of(each.Name, In(ColourOf(each), line))),
            .. notes.SelectMany(note => Paragraph.Wrap("", note, columns)).Select(Addition),
            .. WaitLines().SelectMany(line => Paragraph.Wrap("", line, columns)).Select(ViewLine.Remark),
        ];
        var load = LoadLines(((rows - lines.Count) / 2) - Frame);
        return [.. lines, .. ClientLines(rows - lines.Count - load.Count - Frame), .. load.Select(Addition)];
    }

    public static string RoleOf(SurveyedServer server) => server switch
    {
        { Role: ServerRole.Silent } silent => silent.IsAsked ? "no answer" : "unknown",
        { Role: ServerRole.None } => server.IsReadOnly ? "read-only" : "no quorum",
        var serving => serving.Role.ToString().ToLowerInvariant(),
    };

    public static string LatencyOf(SurveyedServer server) => server is { HasRole: true, Load.LatencyMs: { } ms }
        ? string.Create(CultureInfo.InvariantCulture, $"{ms:0.0}ms{(server.Report is null ? "*" : "")}")
        : "";

    public static IEnumerable<string> Footnotes(EnsembleState state) =>
        state.Servers.Any(server => LatencyOf(server).EndsWith('*'))
            ? ["* recent latency is unavailable; this may be the average since server start"]
            : [];

    private ViewLine Addition(string text) => new(text, !IsForScripts);

    private ViewLine Of(string server, string text) =>
        new(text, !IsForScripts || now.State.Servers.Any(each => each.IsNamed && each.Name == server));

    private string Count()
    {
        var servers = now.State.Servers.Where(server => server.IsNamed || !IsForScripts).ToList();
        var serving = servers.Count(server => server.HasRole || server.Serves);
        var unknown = servers.Count(server => server is { IsNamed: false, IsAsked: false, HasRole: false });
        var count = $"{serving} of {servers.Count - unknown} serve";
        if (servers.Find(server => server.Role == ServerRole.Leader) is { } leader)
            count += $", {leader.Name} leads";
        else if (servers.Count > 1 && serving > 0)
            count += ", none of these leads";
        return unknown == 0 ? count : $"{count}; {unknown} more unknown";
    }

    private IEnumerable<string> WaitLines() =>
        from server in now.State.Servers
        where server.Load.Waits is [_, ..]
        let times = server.Load.Waits!.Select(
            wait => string.Create(CultureInfo.InvariantCulture, $"{wait.Reason} {wait.Ms / 1000:0.0}s"))
        select $"Time that {server.Name} spent waiting in the last minute: {string.Join(", ", times)}";

    // Notes begin with their server, and several servers often have the same.
    private static IEnumerable<string> Grouped(IEnumerable<string> notes) =>
        from note in notes
        let server = note.Split(' ')[0]
        group server by note[server.Length..] into same
        let first = same.First() + same.Key
        select same.Count() == 1
            ? first
            : $"{first} The same applies to {string.Join(", ", same.Skip(1)).TrimEnd(':')}.";

    private List<ViewLine> ClientLines(int room)
    {
        var shown = now.Busiest(before).Take(room).ToList();
        var (heads, cells) = TextTable.WithUsers(
            "USER", ClientHeads, shown.Select(each => Row(each.Client, each.Rate)),
            [.. shown.Select(each => each.Client.User)], PutsUsersLast ? ClientHeads.Length : 1);
        var table = Table(heads, cells, " QUEUED", " CONNECTED", " LATENCY avg/max", "LAST", "SERVER", "USER");
        var rows = shown.Zip(table.Skip(1), (each, line) => Of(each.Client.Server, line)).ToList();
        var isResult = rows.Exists(row => row.IsResult);
        ViewLine[] remark = shown.Count < now.Total ? [Addition($"{shown.Count} of {now.Total} clients")] : [];
        return shown.Count == 0 ? [.. remark] : [new("", isResult), new(table[0], isResult), .. rows, .. remark];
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
        var part = load.More || shown.Count < load.Rows.Count
            ? $"the {shown.Count} busiest"
            : "based on all requests";
        var (known, all) = (now.Rates.Count, now.State.Servers.Count);
        var where = known < all ? $" on {known} of {all} servers" : "";
        var remark = $"{part} in the last {load.Seconds} s{where}{(load.Sampled ? ", estimated from samples" : "")}";
        (var heads, rows) = TextTable.WithUsers(
            "USER", LoadHeads, rows, [.. shown.Select(row => row.User)], PutsUsersLast ? LoadHeads.Length : 4);
        return ["", .. Table(heads, rows, "SERVER", "USER"), remark];
    }

    private static string ClientOf(LoadRow row) => row.Session is "" ? $"{row.Client}:*" : row.Client;

    private static string EndOf(string path, int room) => path.Length > room ? $"…{path[^(room - 1)..]}" : path;

    private List<string> Table(string[] heads, IEnumerable<string[]> rows, params string[] less) =>
        [.. TextTable.Write(heads, rows, columns, less).Select((line, place) => place == 0 ? In(Bold, line) : line)];

    private string In(string? colour, string text) => isColoured && colour is not null ? colour + text + Plain : text;

    private static string? ColourOf(SurveyedServer server) => !server.HasRole ? Red : server.Leads ? Green : null;

    private string[] Row(SurveyedServer server) =>
    [
        server.Name, IsForScripts && server.IsNamed ? server.Mode : RoleOf(server),
        server.Field("Connections"), Text(now.RateOf(server, before) ?? OwnRateOf(server)),
        server.Field("Outstanding"), IsForScripts ? server.Field("Latency min/avg/max") : LatencyOf(server),
        Text(server.Load.Znodes), server.Field("Zxid"),
        Behind(server), server.Program, Text(server.Load.Watches),
        server.Load.MemoryBytes is { } bytes ? $"{Text(bytes / (1 << 20))}MB" : "",
    ];

    // In the first view of a script, the cell stays empty: a value would shift the fields that awk counts.
    private double? OwnRateOf(SurveyedServer server) =>
        !IsForScripts && now.Rates.TryGetValue(server.Name, out var rate) ? rate : null;

    private static string[] Row(ShellConnection client, double? rate) =>
    [
        client.Address, client.Server, client.Session, Text(rate), Text(client.Queued),
        $"{client.Field("avglat")}/{client.Field("maxlat")}", Duration(client.Age(DateTimeOffset.UtcNow)),
        client.Field("lop"), client.Field("watches"),
    ];

    /// <summary>The number of the others' changes that a server does not have yet. This is known only within an epoch.</summary>
    private string Behind(SurveyedServer server)
    {
        if (server.Zxid is not { } own || !server.HasOthers)
            return "";
        var max = now.State.Servers.Where(each => each.HasOthers).Max(each => each.Zxid ?? 0);

        // A follower may have answered later than its leader.
        return max >>> 32 == own >>> 32 ? Text(server.Leads ? 0 : max - own) : "an epoch";
    }

    private static string Text(double? number) => number?.ToString("0", CultureInfo.InvariantCulture) ?? "";

    public static string Duration(TimeSpan span) => span.TotalDays >= 1
        ? string.Create(CultureInfo.InvariantCulture, $"{(int)span.TotalDays}d {span.Hours}h")
        : string.Create(CultureInfo.InvariantCulture, $"{(int)span.TotalHours}:{span.Minutes:00}:{span.Seconds:00}");
}

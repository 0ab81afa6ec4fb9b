using System.Globalization;
using Quoll.Tools.StatusClient;

namespace Quoll.Cli.Shell;

/// <summary>The state of all servers at one time.</summary>
/// <param name="At">The time on a monotonic clock.</param>
/// <param name="Servers">The status of each server.</param>
/// <param name="Clients">The clients of the servers that allow <c>cons</c>.</param>
internal sealed record TopSample(TimeSpan At, IReadOnlyList<AskedServer> Servers, IReadOnlyList<ShellConnection> Clients);

/// <summary>Draws the state of the servers, with the changes since the previous sample.</summary>
internal static class TopView
{
    private const string Bold = "\e[1m";
    private const string Red = "\e[31m";
    private const string Green = "\e[32m";
    private const string Plain = "\e[0m";

    private static readonly string[] ServerHeads =
        ["SERVER", "ROLE", " CLIENTS", " REQUESTS/S", " OUTSTANDING", " LATENCY min/avg/max", " ZNODES", " ZXID", " BEHIND", "VERSION"];

    private static readonly string[] ClientHeads =
        ["CLIENT", "SERVER", "SESSION", " REQUESTS/S", " QUEUED", " LATENCY avg/max", " CONNECTED", "LAST"];

    /// <summary>
    /// Returns at most <paramref name="rows"/> lines. If the rows do not suffice, clients are omitted; if the terminal is narrow, columns.
    /// </summary>
    public static IEnumerable<string> Draw(TopSample? before, TopSample now, int rows, bool isColoured, int columns = int.MaxValue)
    {
        var serves = now.Servers.Count(server => server.Serves);
        var leader = now.Servers.FirstOrDefault(server => server.Mode == "leader")?.Server;
        var head = $"{serves} of {now.Servers.Count} serve"
            + (leader is not null ? $", {leader} leads" : now.Servers.Count > 1 && serves > 0 ? ", none of these leads" : "");
        var lines = new List<string> { isColoured ? $"{Bold}{head}{Plain}" : head, "" };
        var table = TextTable.Write(
            ServerHeads, now.Servers.Select(server => Row(server, before, now)), columns,
            " ZXID", " OUTSTANDING", " ZNODES", " BEHIND", " LATENCY min/avg/max", " CLIENTS").ToList();
        lines.Add(isColoured ? $"{Bold}{table[0]}{Plain}" : table[0]);
        lines.AddRange(table.Skip(1).Zip(now.Servers, (line, server) => !isColoured ? line
            : !server.Serves ? $"{Red}{line}{Plain}" : server.Mode == "leader" ? $"{Green}{line}{Plain}" : line));
        var room = rows - lines.Count - 2;
        var busy = now.Clients.Where(client => client.Session.Length > 0)
            .OrderByDescending(client => Rate(client, before, now) ?? 0).ThenByDescending(client => client.Received).ToList();
        if (room < 1 || busy.Count == 0)
            return lines;
        table =
        [
            .. TextTable.Write(
                ClientHeads, busy.Take(room).Select(client => Row(client, before, now)), columns,
                " QUEUED", " CONNECTED", " LATENCY avg/max", "SERVER", "LAST"),
        ];
        lines.Add("");
        lines.Add(isColoured ? $"{Bold}{table[0]}{Plain}" : table[0]);
        lines.AddRange(table.Skip(1));
        return lines;
    }

    /// <summary>Packets per second since the previous sample; null if there is none, or the server has restarted.</summary>
    public static double? Rate(AskedServer server, TopSample? before, TopSample now) =>
        Rate(before?.Servers.FirstOrDefault(each => each.Server == server.Server)?.Received, server.Received, before, now);

    public static double? Rate(ShellConnection client, TopSample? before, TopSample now) => Rate(
        before?.Clients.FirstOrDefault(each => each.Server == client.Server && each.Address == client.Address)?.Received,
        client.Received, before, now);

    private static double? Rate(long? then, long? now, TopSample? before, TopSample sample) =>
        then is { } one && now is { } two && two >= one ? (two - one) / (sample.At - before!.At).TotalSeconds : null;

    private static string[] Row(AskedServer server, TopSample? before, TopSample now) =>
    [
        server.Server, server.Mode.Split('\n')[0], server.Field("Connections"), Text(Rate(server, before, now)),
        server.Field("Outstanding"), server.Field("Latency min/avg/max"), server.Field("Node count"), server.Field("Zxid"),
        Behind(server, now), server.Version,
    ];

    private static string[] Row(ShellConnection client, TopSample? before, TopSample now) =>
    [
        client.Address, client.Server, client.Session, Text(Rate(client, before, now)),
        client.Queued.ToString(CultureInfo.InvariantCulture), $"{client.Field("avglat")}/{client.Field("maxlat")}",
        Duration(client.Age(DateTimeOffset.UtcNow)), client.Field("lop"),
    ];

    /// <summary>The number of the others' changes that a server does not have yet. This is known only within an epoch.</summary>
    private static string Behind(AskedServer server, TopSample now)
    {
        if (server.Zxid is not { } own || !server.HasOthers)
            return "";
        var max = now.Servers.Where(each => each.HasOthers).Max(each => each.Zxid ?? 0);
        return max >>> 32 == own >>> 32 ? (max - own).ToString(CultureInfo.InvariantCulture) : "an epoch";
    }

    private static string Text(double? rate) => rate?.ToString("0", CultureInfo.InvariantCulture) ?? "";

    public static string Duration(TimeSpan span) => span.TotalDays >= 1
        ? string.Create(CultureInfo.InvariantCulture, $"{(int)span.TotalDays}d {span.Hours}h")
        : string.Create(CultureInfo.InvariantCulture, $"{(int)span.TotalHours}:{span.Minutes:00}:{span.Seconds:00}");
}

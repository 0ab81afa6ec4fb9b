using Quoll.Core.Quorum;
using Quoll.Protocol;
using Quoll.Tools.Findings;

namespace Quoll.Tools.Survey;

/// <summary>The clients of a server would not all fit into the other servers if it stopped.</summary>
/// <param name="Id">The server.</param>
/// <param name="Connections">Its connections.</param>
/// <param name="Room">How many of them the other servers can accept, at most.</param>
/// <param name="Limits">The limits that the other servers would reach.</param>
internal sealed record RoomShortage(long Id, long Connections, long Room, IReadOnlyList<string> Limits)
{
    private const string ByKey = "maxCnxns";
    private const string ByMemory = "memory";

    public Finding Finding => Finding.Warn(FindingKind.NoRoom,
        $"Server {Id} has {Plural.Of(Connections, "connection")}, but the other servers that answer have room for "
        + $"only {Room} more (limited by {string.Join(" and ", Limits)}).",
        $"If server {Id} stops, the clients that do not fit can lose their sessions. "
        + string.Join(' ', Limits.Select(RemedyFor)));

    /// <summary>
    /// Returns null if the clients fit, and also if that is unknown. Apache's server does not report its limits,
    /// so it may have room for all clients. So may a member that could not be asked.
    /// </summary>
    /// <param name="id">The server that is to stop.</param>
    /// <param name="config">The ensemble configuration.</param>
    /// <param name="members">The members that could be asked.</param>
    public static RoomShortage? Of(long id, EnsembleConfig config, IReadOnlyDictionary<long, SurveyedServer> members)
    {
        if (members.GetValueOrDefault(id) is not { HasRole: true, Load.Connections: > 0 and var count } leaving)
            return null;
        var rooms = new List<(double Count, string Limit)>();
        foreach (var otherId in config.Members.Keys.Where(each => each != id))
        {
            var other = members.GetValueOrDefault(otherId);
            if (other is { HasRole: false })
                continue;
            if (other?.Report?.Room is not { } report)
                return null;
            rooms.Add(RoomIn(report, count, leaving.Report?.Room));
        }

        var room = rooms.Sum(each => each.Count);
        return rooms.Count > 0 && room < count
            ? new(id, (long)count, (long)room, [.. rooms.Select(each => each.Limit).Distinct().Order()])
            : null;
    }

    /// <summary>Returns the shortage that leaves the most clients without a server; null if none is known.</summary>
    public static RoomShortage? Worst(EnsembleConfig config, IEnumerable<SurveyedServer> servers)
    {
        // The caller may have named a server twice.
        var members = servers.Where(server => server is { Id: not null, IsAsked: true })
            .OrderByDescending(server => server.HasRole).DistinctBy(server => server.Id)
            .ToDictionary(server => server.Id!.Value);
        return config.Members.Keys.Order().Select(id => Of(id, config, members)).OfType<RoomShortage>()
            .MaxBy(shortage => shortage.Connections - shortage.Room);
    }

    // The clients bring their mix of plain and TLS connections. If it is unknown, all count as plain, which take less.
    private static (double Count, string Limit) RoomIn(RoomReport target, double count, RoomReport? source)
    {
        var (plain, tlsBytes) = (source?.Plain ?? count, source?.TlsBytes ?? 0);
        var inMemory = Math.Floor(Math.Min(
            plain > 0 ? count * target.FreePlain / plain : double.MaxValue,
            tlsBytes > 0 ? count * target.FreeTlsBytes / tlsBytes : double.MaxValue));
        return target.FreeSlots is { } slots && slots <= inMemory ? (slots, ByKey) : (inMemory, ByMemory);
    }

    private static string RemedyFor(string limit) =>
        limit == ByKey ? "Raise or remove maxCnxns, and reload." : "Add memory or servers.";
}

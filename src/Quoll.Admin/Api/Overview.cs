using System.Globalization;
using System.Net;
using Quoll.Admin.Shapes;
using Quoll.Core.Quorum;
using Quoll.Server.Config;
using Quoll.Server.Loop;
using Quoll.Server.Status;
using Quoll.Tools.Findings;
using Quoll.Tools.StatusClient;

namespace Quoll.Admin.Api;

/// <summary>The state of the whole ensemble, as this server sees it: it asks the others over their ports for clients.</summary>
internal sealed class Overview(
    Func<ServerConfig> configuration, ServerCounters counters, Func<IReadOnlyList<IPEndPoint>> bound, PeerLoop loop)
{
    public const string NoAddress = "the list of servers does not name a port without TLS";
    private const int FewEnded = 10;
    private readonly RecentNumbers _recent = new();

    /// <summary>The name of this server in all answers.</summary>
    public string OwnName => (configuration() is { Quorum.Ensemble: not null } config ? AddressOf(config.Quorum.Self, config) : null)
        ?? $"localhost:{bound()[0].Port}";

    public async Task<OverviewAnswer> ReadAsync(CancellationToken stop)
    {
        var config = configuration();
        var others = config.Quorum.Ensemble?.Members.Values.Where(member => member.Id != config.Quorum.ServerId) ?? [];
        var asked = others.OrderBy(member => member.Id).Select(member => AskAsync(member, config, stop)).ToList();
        var own = await DescribeSelfAsync(OpenFiles.Count());
        (ServerAnswer Server, string Numbers)[] all = [own, .. await Task.WhenAll(asked)];
        var findings = all.SelectMany(each => Judge(each.Server, each.Numbers)).OrderByDescending(each => each.Finding.Weight);
        return new OverviewAnswer(
            PeerLoop.WallClock, own.Server.Name, Headline.Of([.. all.Select(each => each.Server)], config.Quorum.Ensemble),
            [.. findings.Select(each => new FindingAnswer(Name(each.Finding.Weight), each.Server, each.Finding.What, each.Finding.Advice))],
            [.. all.Select(each => each.Server).OrderBy(server => server.Id)])
        {
            Votes = config.Quorum.Ensemble is { IsPlain: true, Voters: { Count: > 1 } voters }
                ? new VotesAnswer([.. voters.Order()], (voters.Count / 2) + 1)
                : null,
        };
    }

    /// <summary>Returns this server's numbers, also as the text of <c>mntr</c>.</summary>
    public async Task<(ServerAnswer Server, string Numbers)> DescribeSelfAsync(OpenFiles files)
    {
        var config = configuration();
        var (status, conflict) = await loop.AskAsync(
            peer => (new ServerStatus(peer.Introspection, counters, asking: 0), ConflictText.Of(peer.Introspection, config)));
        var numbers = MonitorReport.Render(MonitorReport.Read(status, counters, config.Quorum, files));
        var role = status.Mode is "looking" or "read-only" ? "none" : status.Mode;
        var server = new ServerAnswer(OwnName, config.Quorum.Ensemble is null ? null : config.Quorum.ServerId, true, role, "")
        {
            Version = ServerCounters.FullVersion.Split(',')[0],
            Zxid = $"{status.LastProcessed}",
            Conflict = conflict,
        };
        return (WithNumbers(server, numbers), numbers);
    }

    private async Task<(ServerAnswer Server, string Numbers)> AskAsync(Member member, ServerConfig config, CancellationToken stop)
    {
        var address = AddressOfOther(member, config);
        var server = new ServerAnswer(address ?? $"server {member.Id}", member.Id, false, "silent", "");
        if (address is null)
            return (server with { Why = NoAddress, IsNotAsked = true }, "");
        var asked = await AskedServer.AskAsync(address, tls: null, stop);
        if (!asked.Answers)
            return (server with { Why = asked.Why }, "");
        server = ServerAnswer.Of(asked, member.Id);
        var (numbers, _) = await FourLetterWord.AskAsync(address, "mntr", tls: null, stop);
        return numbers?.StartsWith("zk_", StringComparison.Ordinal) == true ? (WithNumbers(server, numbers), numbers) : (server, "");
    }

    private ServerAnswer WithNumbers(ServerAnswer server, string numbers)
    {
        var known = numbers.Split('\n').Select(line => line.Split('\t')).Where(parts => parts.Length == 2).ToLookup(
            parts => parts[0], parts => parts[1]);
        var now = PeerLoop.WallClock;
        return server with
        {
            Connections = Number(known["zk_num_alive_connections"]),
            Outstanding = Number(known["zk_outstanding_requests"]),
            Received = Number(known["zk_packets_received"]),
            LatencyMs = _recent.AverageOf(server.Name, known, now, "readlatency", "updatelatency") ?? Number(known["zk_avg_latency"]),
            SyncMs = _recent.AverageOf(server.Name, known, now, "fsynctime"),
            UptimeMs = Number(known["zk_uptime"]),
            Znodes = Number(known["zk_znode_count"]),
            DataBytes = Number(known["zk_approximate_data_size"]),
            Watches = Number(known["zk_watch_count"]),
            Sessions = Number(known["zk_global_sessions"]),
            DiskFreeBytes = Number(known["zk_disk_free_bytes"]),
            DiskSizeBytes = Number(known["zk_disk_size_bytes"]),
            LeadsForMs = Number(known["zk_leader_uptime"]),
            EndedSessions = _recent.GrowthOf(server.Name, known, now, "zk_stale_sessions_expired"),
        };
    }

    private static IEnumerable<(string Server, Finding Finding)> Judge(ServerAnswer server, string numbers)
    {
        if (server is { Role: "silent", IsNotAsked: false })
        {
            var silence = $"{server.Name} does not answer: {server.Why}.";
            yield return (server.Name, Finding.Fault(silence, "If it does not run, read its log, and start it."));
        }

        if (server.Conflict is { } conflict)
            yield return (server.Name, Finding.Fault($"{server.Name}: {conflict}", ConflictText.Advice));

        // What is slow now counts, and not what was slow on average since the start.
        var (sync, latency) = (server.SyncMs ?? 0, server.LatencyMs ?? 0);
        var recent = string.Create(
            CultureInfo.InvariantCulture, $"{numbers}zk_avg_fsynctime\t{sync:0.0}\nzk_avg_latency\t{latency:0.0}\n");
        foreach (var finding in NumberRules.Judge(server.Name, numbers.Length == 0 ? "" : recent))
            yield return (server.Name, finding);
        if (server.EndedSessions >= FewEnded && server.EndedSessions > server.Connections / 10)
        {
            yield return (server.Name, Finding.Warn(
                $"{server.Name}: {server.EndedSessions} sessions have ended in the last minute, because nobody heard of their clients.",
                "A network or a machine with many clients may be down."));
        }

        if (server is { Role: "leader", Zxid: { } zxid } && NumberRules.JudgeZxid(server.Name, zxid) is { } ends)
            yield return (server.Name, ends);
    }

    /// <summary>The address of another server's port for clients; null if it is not known.</summary>
    public static string? AddressOfOther(Member member, ServerConfig config) =>
        AddressOf(member, config) is var address && member.ClientPort is null && address == AddressOf(config.Quorum.Self, config)
            ? null
            : address;

    // Lines without a port for clients are those of servers that have one port everywhere. A wildcard is no address to connect to. Null if
    // the server has only a port with TLS.
    private static string? AddressOf(Member member, ServerConfig config)
    {
        var host = member.ClientHost is null or "0.0.0.0" or "::" ? member.Addresses[0].Host : member.ClientHost;
        return (member.ClientPort ?? config.Listen.Port) is { } port ? $"{Member.InBrackets(host)}:{port}" : null;
    }

    private static double? Number(IEnumerable<string> texts) =>
        double.TryParse(texts.FirstOrDefault(), CultureInfo.InvariantCulture, out var number) ? number : null;

    private static string Name(Weight weight) => weight == Weight.Fault ? "fault" : "warn";
}

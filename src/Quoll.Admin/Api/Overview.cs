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
    Func<ServerConfig> configuration, ServerMetrics metrics, Func<IReadOnlyList<IPEndPoint>> bound, PeerLoop loop)
{
    public const string NoAddress = "the ensemble configuration does not name a port without TLS";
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
        (ServerAnswer Server, MonitorNumbers? Numbers)[] all = [own, .. await Task.WhenAll(asked)];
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

    /// <summary>Returns this server's state, and all its numbers.</summary>
    public async Task<(ServerAnswer Server, MonitorNumbers? Numbers)> DescribeSelfAsync(OpenFiles files)
    {
        var config = configuration();
        var (measurement, conflict) = await loop.AskAsync(
            peer => (metrics.Copy(peer.Introspection), ConflictText.Of(peer.Introspection, config)));
        var status = measurement.Status;
        var numbers = new MonitorNumbers(
            from reading in measurement.ForMntr(files)
            where reading.Metric.Kind != MetricKind.Text
            select ($"zk_{reading.Metric.Name}", (double)reading.Number));
        var role = status.Mode is "looking" or "read-only" ? "none" : status.Mode;
        var server = new ServerAnswer(OwnName, config.Quorum.Ensemble is null ? null : config.Quorum.ServerId, true, role, "")
        {
            Version = ServerCounters.FullVersion.Split(',')[0],
            Zxid = $"{status.LastProcessed}",
            Conflict = conflict,
        };
        return (WithNumbers(server, numbers), numbers);
    }

    private async Task<(ServerAnswer Server, MonitorNumbers? Numbers)> AskAsync(
        Member member, ServerConfig config, CancellationToken stop)
    {
        var address = AddressOfOther(member, config);
        var server = new ServerAnswer(address ?? $"server {member.Id}", member.Id, false, "silent", "");
        if (address is null)
            return (server with { Why = NoAddress, IsNotAsked = true }, null);
        var asked = await AskedServer.AskAsync(address, tls: null, stop);
        if (!asked.Answers)
            return (server with { Why = asked.Why }, null);
        server = ServerAnswer.Of(asked, member.Id);
        var (answer, _) = await FourLetterWord.AskAsync(address, "mntr", tls: null, stop);
        return MonitorNumbers.Parse(answer) is { } numbers ? (WithNumbers(server, numbers), numbers) : (server, null);
    }

    private ServerAnswer WithNumbers(ServerAnswer server, MonitorNumbers known)
    {
        var now = PeerLoop.WallClock;
        return server with
        {
            Connections = known["zk_num_alive_connections"],
            Outstanding = known["zk_outstanding_requests"],
            Received = known["zk_packets_received"],
            LatencyMs = _recent.AverageOf(server.Name, known, now, "readlatency", "updatelatency")
                ?? known["zk_avg_latency"],
            SyncMs = _recent.AverageOf(server.Name, known, now, "fsynctime"),
            UptimeMs = known["zk_uptime"],
            Znodes = known["zk_znode_count"],
            DataBytes = known["zk_approximate_data_size"],
            Watches = known["zk_watch_count"],
            Sessions = known["zk_global_sessions"],
            DiskFreeBytes = known["zk_disk_free_bytes"],
            DiskSizeBytes = known["zk_disk_size_bytes"],
            LeadsForMs = known["zk_leader_uptime"],
            EndedSessions = _recent.GrowthOf(server.Name, known, now, "zk_stale_sessions_expired"),
        };
    }

    private static IEnumerable<(string Server, Finding Finding)> Judge(ServerAnswer server, MonitorNumbers? numbers)
    {
        if (server is { Role: "silent", IsNotAsked: false })
        {
            var silence = $"{server.Name} does not answer: {server.Why}.";
            yield return (server.Name, Finding.Fault(silence, "If it does not run, read its log, and start it."));
        }

        if (server.Conflict is { } conflict)
            yield return (server.Name, Finding.Fault($"{server.Name}: {conflict}", ConflictText.Advice));

        // What is slow now counts, and not what was slow on average since the start.
        var (sync, latency) = (Math.Round(server.SyncMs ?? 0, 1), Math.Round(server.LatencyMs ?? 0, 1));
        var recent = numbers?.With("zk_avg_fsynctime", sync).With("zk_avg_latency", latency);
        foreach (var finding in recent is null ? [] : NumberRules.Judge(server.Name, recent))
            yield return (server.Name, finding);
        if (server.EndedSessions >= FewEnded && server.EndedSessions > server.Connections / 10)
        {
            yield return (server.Name, Finding.Warn(
                $"{server.Name}: {server.EndedSessions} sessions have ended in the last minute, "
                + "because their clients sent nothing.",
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

    private static string Name(Weight weight) => weight == Weight.Fault ? "fault" : "warn";
}

using Quoll.Core;
using Quoll.Core.Election;
using Quoll.Core.Quorum;
using Quoll.Server.Config;

namespace Quoll.Server.Status;

/// <summary>
/// What <c>mntr</c> and the admin server's <c>monitor</c> report: those of Apache's keys that apply to Quoll, and
/// what the disks do.
/// </summary>
internal static class MonitorReport
{
    /// <summary>The quantiles of a summary, as Apache's servers name them.</summary>
    private static readonly (string Prefix, double Share)[] Quantiles = [("p50_", 0.5), ("p95_", 0.95), ("p99_", 0.99), ("p999_", 0.999)];

    public static string Render(IEnumerable<Reading> readings) =>
        string.Concat(readings.Select(reading => $"zk_{reading.Key}\t{reading.Value}\n"));

    public static IEnumerable<Reading> Read(ServerStatus status, ServerCounters counters, QuorumSettings config, OpenFiles files) =>
    [
        new("version", ServerCounters.FullVersion, ReadingKind.Text),
        new("server_state", status.Mode, ReadingKind.Text),
        .. config.Ensemble is null ? [] : new[] { new Reading("peer_state", PeerState(status), ReadingKind.Text) },
        .. Numbers(status, counters, config, files)
            .Select(reading => reading with { Key = KeyOf(reading.Key, reading.Label) }),
        .. SummariesOf(status, counters).SelectMany(OfSummary),
    ];

    /// <summary>The single numbers for Prometheus: those of <c>mntr</c>, and Quoll's own.</summary>
    public static IEnumerable<Reading> ReadNumbers(
        ServerStatus status, ServerCounters counters, QuorumSettings config, OpenFiles files) =>
        [.. Numbers(status, counters, config, files), .. OwnMetrics.Of(status, counters, config), .. ProcessMetrics.Of(files)];

    public static IEnumerable<Series> SummariesOf(ServerStatus status, ServerCounters counters) =>
        [.. status.Summaries, .. counters.Summaries.Select(each => new Series(each.Key, SummaryValues.Of(each.Summary)))];

    private static IEnumerable<Reading> Numbers(ServerStatus status, ServerCounters counters, QuorumSettings config, OpenFiles files) =>
    [
        Average("avg_latency", status.Latency),
        .. GaugesOf(status, counters, files)
            .Concat(config.Ensemble is { } ensemble ? OfEnsemble(status, ensemble) : []).Concat(counters.Security())
            .Select(each => Reading.Gauge(each.Key, each.Value)),
        .. OfDisks(counters),
        .. status.Counters.Concat(CountersOf(counters)).Select(each => Reading.Counter(each.Key, each.Value)),
        .. status.QuotaRefusals.Select(each => Reading.Counter("quota_exceeded_error_per_namespace", each.Value, each.Key)),
    ];

    // The names of znodes are in some labels.
    private static string KeyOf(string key, string? label) =>
        label is null ? key : $"{string.Concat(label.Select((c, place) => FitsKey(c, place) ? c : '_'))}_{key}";

    // Telegraf reads nothing if one line has another character in its key.
    private static bool FitsKey(char c, int place) => char.IsAsciiLetterOrDigit(c) || (place > 0 && c is '-' or '.');

    private static Reading Average(string key, SummaryValues values) => new(key, StatusReport.Average(values), ReadingKind.Gauge);

    private static IEnumerable<Reading> OfSummary(Series series)
    {
        var key = KeyOf(series.Key, series.Label);
        var values = series.SummaryValues;
        yield return Average("avg_" + key, values);
        yield return Reading.Gauge("min_" + key, values.Min);
        yield return Reading.Gauge("max_" + key, values.Max);
        yield return Reading.Gauge("cnt_" + key, values.Count);
        yield return Reading.Gauge("sum_" + key, values.Sum);
        if (!series.IsDetailed || values.Quantiles is not { } quantiles)
            yield break;
        foreach (var (prefix, share) in Quantiles)
            yield return Reading.Gauge(prefix + key, quantiles is [] ? 0 : quantiles[Array.IndexOf(SummaryValues.Shares, share)]);
    }

    private static IEnumerable<(string Key, long Value)> GaugesOf(ServerStatus status, ServerCounters counters, OpenFiles files) =>
    [
        ("max_latency", status.Latency.Max), ("min_latency", status.Latency.Min),
        ("packets_received", status.Received), ("packets_sent", status.Sent),
        ("num_alive_connections", status.Connections), ("outstanding_requests", status.Outstanding),
        ("uptime", (long)(DateTimeOffset.UtcNow - counters.Started).TotalMilliseconds),
        ("znode_count", status.Znodes), ("watch_count", status.Watches), ("ephemerals_count", status.Ephemerals),
        ("approximate_data_size", status.DataSize),
        ("global_sessions", status.GlobalSessions), ("local_sessions", status.LocalSessions),
        ("last_client_response_size", status.LastResponseSize),
        ("max_client_response_size", status.ResponseSizes.MaxOrNone), ("min_client_response_size", status.ResponseSizes.MinOrNone),
        ("open_file_descriptor_count", files.Open), ("max_file_descriptor_count", files.Max),
        ("outstanding_tls_handshake", counters.Handshakes),
        ("log_disk_waits_ms", (long)counters.DiskWaits.TotalMilliseconds), ("serial_work_percent", counters.SerialPercent()),
    ];

    // The fuller one of the two disks. A disk that hangs may not answer this question, either.
    private static IEnumerable<Reading> OfDisks(ServerCounters counters)
    {
        if (counters.DiskWaits > TimeSpan.Zero)
            return [];
        var rooms = counters.Directories.Select(directory => OwnMetrics.SpaceOf(directory.Path)).OfType<(long Free, long Size)>().ToList();
        if (rooms.Count == 0)
            return [];
        var (free, size) = rooms.MinBy(room => room.Free);
        return [Reading.Gauge("disk_free_bytes", free), Reading.Gauge("disk_size_bytes", size)];
    }

    private static IEnumerable<(string Key, long Value)> CountersOf(ServerCounters counters) =>
    [
        ("connection_rejected", counters.ConnectionsRejected), ("sessionless_connections_expired", counters.SessionlessExpired),
        ("looking_count", counters.CountOf(NoticeKind.Looking)),
        ("stale_sessions_expired", counters.CountOf(NoticeKind.SessionExpired)),
        ("auth_failed_count", counters.CountOf(NoticeKind.AuthenticationFailed)),
        ("unsuccessful_handshake", counters.FailedHandshakes),

        // After such an error the server ends; it delays large requests instead of refusing them; and it has no authentication by the
        // ensemble's name. Alerts need the names.
        ("unrecoverable_error_count", 0), ("large_requests_rejected", 0), ("ensemble_auth_fail", 0),
    ];

    private static IEnumerable<(string Key, long Value)> OfEnsemble(ServerStatus status, EnsembleConfig ensemble)
    {
        yield return ("quorum_size", ensemble.Voters.Count);
        if (status.Follows is { } followed)
        {
            yield return ("leader_id", followed);
            if (status.State == ServerState.Observing)
                yield return ("observer_master_id", followed);
        }

        if (status.SyncedObservers is { } served)
            yield return ("synced_observers", served);
        if (status.Leader is not { } leader)
            yield break;
        yield return ("learners", leader.Learners);
        yield return ("synced_followers", leader.Followers.Count);
        yield return ("synced_non_voting_followers", leader.Followers.Count(follower => !ensemble.Voters.Contains(follower)));
        yield return ("synced_observers", leader.Observers.Count);
        yield return ("pending_syncs", leader.PendingSyncs);
        yield return ("leader_uptime", leader.LeadsFor);
        yield return ("last_proposal_size", leader.LastProposalSize);
        yield return ("max_proposal_size", status.ProposalSizes.MaxOrNone);
        yield return ("min_proposal_size", status.ProposalSizes.MinOrNone);
    }

    public static string PeerState(ServerStatus status) => status.State switch
    {
        ServerState.Leading => status.Serves ? "leading - broadcast" : "leading - synchronization",
        ServerState.Following => status.Serves ? "following - broadcast" : "following - synchronization",
        ServerState.Observing => status.Serves ? "observing - broadcast" : "observing - synchronization",
        _ => "looking - election",
    };
}

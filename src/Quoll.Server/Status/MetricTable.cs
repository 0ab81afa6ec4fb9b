using System.Diagnostics;
using Quoll.Core;
using Quoll.Core.Clients;
using Quoll.Core.Election;
using Quoll.Core.Tree;
using Quoll.Protocol;
using HostRow = Quoll.Server.Status.MetricRows<Quoll.Server.Status.HostSource>;
using TurnRow = Quoll.Server.Status.MetricRows<Quoll.Server.Status.TurnSource>;

namespace Quoll.Server.Status;

/// <summary>
/// All metrics. <c>mntr</c>, Prometheus, OTLP, the console and <c>docs/reference/metrics.md</c> come from this table. Where
/// Apache's servers have a metric, it has their name; some exist only because alerts need their names.
/// </summary>
internal static class MetricTable
{
    /// <summary>The metrics that are read on the peer's turn.</summary>
    public static IReadOnlyList<Metric<TurnSource>> OfTurn { get; } =
    [
        TurnRow.Text("version",
            "The ZooKeeper version that Quoll is compatible with, and Quoll's own version.",
            _ => ServerCounters.FullVersion),
        TurnRow.Text(
            "server_state", "The role: standalone, leader, follower, observer, read-only or looking.",
            s => s.Status.Mode),
        TurnRow.Text(
            "peer_state", "In an ensemble: the role, and the phase of Zab.",
            s => s.Ensemble is null ? null : MonitorReport.PeerState(s.Status)),

        // Scripts read these by their position in mntr.
        TurnRow.Gauge(
            "avg_latency", "ms", "Average request latency.",
            s => (decimal)s.Status.Latency.Average) with { Format = Metric.Average },
        TurnRow.Gauge("max_latency", "ms", "Maximum request latency.", s => s.Status.Latency.Max),
        TurnRow.Gauge("min_latency", "ms", "Minimum request latency.", s => s.Status.Latency.Min),
        TurnRow.Gauge("packets_received", "", "Packets and four-letter words received.", s => s.Status.Received),
        TurnRow.Gauge("packets_sent", "", "Packets sent to clients.", s => s.Status.Sent),
        TurnRow.Gauge("num_alive_connections", "", "Open connections of clients.", s => s.Status.Connections),
        TurnRow.Gauge("outstanding_requests", "", "Requests that are not answered yet.", s => s.Status.Outstanding),
        TurnRow.Gauge(
            "uptime", "ms", "Time since the start.",
            s => (long)(DateTimeOffset.UtcNow - s.Counters.Started).TotalMilliseconds),
        TurnRow.Gauge("znode_count", "", "Znodes.", s => s.Status.Znodes),
        TurnRow.Gauge("watch_count", "", "Watches.", s => s.Status.Watches),
        TurnRow.Gauge("ephemerals_count", "", "Ephemeral znodes.", s => s.Status.Ephemerals),
        TurnRow.Gauge("approximate_data_size", "bytes",
            "Size of the paths and data of all znodes.", s => s.Status.DataSize),
        TurnRow.Gauge(
            "global_sessions", "",
            "The number of global sessions. The leader counts all of them; a learner counts only those whose clients "
            + "have connected to it.",
            s => s.Status.GlobalSessions),
        TurnRow.Gauge("local_sessions", "", "Sessions that only this server knows.", s => s.Status.LocalSessions),
        TurnRow.Gauge(
            "last_client_response_size", "bytes", "Size of the last response; -1 before the first.",
            s => s.Status.LastResponseSize),
        TurnRow.Gauge(
            "max_client_response_size", "bytes", "Size of the largest response; -1 before the first.",
            s => s.Status.ResponseSizes.MaxOrNone),
        TurnRow.Gauge(
            "min_client_response_size", "bytes", "Size of the smallest response; -1 before the first.",
            s => s.Status.ResponseSizes.MinOrNone),

        // The server
        TurnRow.OwnGauge(
            "quoll_has_quorum", "", "1 if the server accepts writes, else 0.",
            s => s.Status is { Serves: true, IsReadOnly: false } ? 1 : 0),

        // Memory
        TurnRow.Gauge("tree_size_bytes", "bytes",
            "The memory used by all znodes, as counted towards treeSizeLimitInKb.", s => s.About.Tree.Size),
        TurnRow.Gauge(
            "tree_size_limit_bytes", "bytes",
            "The memory limit for all znodes. Beyond it, the leader refuses writes that add data.",
            s => s.About.TreeLimit),
        TurnRow.OwnGauge(
            "quoll_waiting_reply_bytes", "bytes",
            "Size of the replies and watch events that are queued for slow clients.",
            s => s.About.ReplyBudget.Held),
        TurnRow.OwnGauge(
            "quoll_reply_budget_bytes", "bytes",
            "The limit for unsent replies and events. At this limit, reads with large replies wait.",
            s => s.About.ReplyBudget.Limit),
        TurnRow.OwnGauge(
            "quoll_memory_account_bytes", "bytes", "The server's total memory budget.",
            s => s.About.Memory.Limits.Usable + s.About.Memory.Limits.Outside),
        TurnRow.Labelled(
            "quoll_memory_used_bytes", MetricKind.Gauge, "bytes", "The memory that each part of the server uses.",
            s => TurnRow.By<MemoryPart>([.. s.About.MemoryShares.Select(each => each.Used)])) with { InMntr = false },
        TurnRow.Labelled(
            "quoll_memory_limit_bytes", MetricKind.Gauge, "bytes",
            "The current memory limit, with one series for each server component.",
            s => TurnRow.By<MemoryPart>([.. s.About.MemoryShares.Select(each => each.Limit)])) with { InMntr = false },

        // Requests
        TurnRow.Latency("readlatency", "Latency of reads.", s => s.Requests.ReadLatency),
        TurnRow.Latency("updatelatency", "Latency of writes.", s => s.Requests.UpdateLatency),
        TurnRow.Counter("bytes_received_count", "bytes", "Bytes received from clients.", s => s.Requests.ReceivedBytes),
        TurnRow.Counter("response_bytes", "bytes", "Bytes sent to clients.", s => s.Requests.ResponseSizes.Sum),
        TurnRow.Counter(
            "request_throttle_wait_count", "", "Requests that had to wait in the throttle.",
            s => s.Requests.ThrottleWaits),
        TurnRow.Latency(
            "request_throttle_queue_time_ms", "Time that requests waited in the throttle.",
            s => s.Requests.ThrottleTime),
        TurnRow.Counter(
            "throttled_ops", "", "Throttled requests that waited too long, and failed.",
            s => s.Requests.ThrottledRequests),
        TurnRow.Counter(
            "stale_requests_dropped", "", "Requests dropped from the throttle because their clients had disconnected.",
            s => s.Requests.StaleRequests),
        TurnRow.Counter(
            "rate_limit_exceeded_count", "", "Requests above the rate limit, counted even with rateLimit.mode=log.",
            s => s.About.Limiter.Exceeded),
        TurnRow.Counter(
            "rate_limit_delayed_count", "",
            "Requests delayed by the rate limit. A request that only queued behind a delayed one is not counted.",
            s => s.About.Limiter.Delayed),
        new(
            "quoll_request_wait_seconds_total", MetricKind.Counter, "s", "Time that requests waited, by reason.",
            (metric, s) => WaitsOf(s.About).Select(wait => new Reading(metric, wait.Why) { Number = wait.Ms / 1000m }))
        { InMntr = false, Format = "0.###" },
        TurnRow.Counter(
            "large_requests_rejected", "", "Always 0: large requests wait instead of being rejected.", _ => 0),
        TurnRow.Labelled(
            "quota_exceeded_error_per_namespace", MetricKind.Counter, "",
            "Changes that a quota refused, by top-level znode.",
            s => s.Namespaces.Of(s.Counters.QuotaRefusals)),
        TurnRow.Summaries(
            "read_per_namespace", "bytes", "Size of each read, by top-level znode.",
            s => s.Namespaces.Reads),
        TurnRow.Summaries(
            "write_per_namespace", "bytes", "Size of each applied change, by top-level znode.",
            s => s.Namespaces.Writes),
        .. OperationMetrics.Rows,

        // Connections and sessions
        TurnRow.Counter(
            "connection_request_count", "", "Requests to begin or to resume a session.",
            s => s.Requests.ConnectRequests),
        TurnRow.Counter(
            "connection_revalidate_count", "", "Requests to resume a session.",
            s => s.Requests.ResumeRequests),
        TurnRow.Counter(
            "connection_drop_count", "", "Connections that ended before their session was closed.",
            s => s.Requests.Dropped),
        TurnRow.Counter(
            "connection_rejected", "", "Connections that the server refused.",
            s => s.Counters.ConnectionsRejected),
        TurnRow.Counter(
            "sessionless_connections_expired", "", "Connections closed because they did not open a session in time.",
            s => s.Counters.CountOf(CloseReason.NoSession)),
        TurnRow.Labelled(
            "quoll_connections_closed_total", MetricKind.Counter, "",
            "Refused or closed client connections, by reason.",
            s => TurnRow.By<CloseReason>(s.Counters.Closed)) with { InMntr = false },
        TurnRow.Gauge(
            "outstanding_tls_handshake", "", "TLS handshakes of clients in progress.",
            s => s.Counters.Handshakes),
        TurnRow.Counter(
            "unsuccessful_handshake", "", "Failed TLS handshakes with clients.",
            s => s.Counters.FailedHandshakes),
        TurnRow.Counter(
            "auth_failed_count", "", "Authentications that failed.",
            s => s.Counters.CountOf(NoticeKind.AuthenticationFailed)),
        TurnRow.Counter(
            "ensemble_auth_fail", "", "Always 0: Quoll does not support the ensemble authentication scheme.",
            _ => 0),
        TurnRow.Counter(
            "stale_sessions_expired", "", "Sessions that expired.",
            s => s.Counters.CountOf(NoticeKind.SessionExpired)),
        TurnRow.Counter(
            "revalidate_count", "",
            "Session revalidations that learners requested, because a client reconnected to them.",
            s => s.Protocol.Revalidations),

        // The tree
        TurnRow.Summary(
            "node_created_watch_count", "", "Watches fired by each creation.",
            s => s.About.WatchEvents(EventType.NodeCreated)),
        TurnRow.Summary(
            "node_deleted_watch_count", "", "Watches fired by each deletion.",
            s => s.About.WatchEvents(EventType.NodeDeleted)),
        TurnRow.Summary(
            "node_changed_watch_count", "", "Watches fired by each change of data.",
            s => s.About.WatchEvents(EventType.NodeDataChanged)),
        TurnRow.Summary(
            "node_children_watch_count", "", "Watches fired by each change of children.",
            s => s.About.WatchEvents(EventType.NodeChildrenChanged)),
        TurnRow.Counter(
            "digest_mismatches_count", "", "Times that the tree's digest differed from the leader's.",
            s => s.About.DigestMismatches),
        TurnRow.Gauge(
            "znode_counters_left", "",
            "Increments left before any znode's version or sequence number overflows, capped at "
            + $"{ZnodeCounters.Margin}.",
            s => s.About.Tree.Counters.FewestLeft),
        TurnRow.Gauge(
            "oversized_child_lists", "", "Znodes whose list of children is too long for Java's client by default.",
            s => s.About.Tree.Lists.Oversized.Count),

        // The disk
        TurnRow.Summary("fsynctime", "ms", "Duration of each fsync of the transaction log.", s => s.Counters.SyncTimes),
        TurnRow.Gauge(
            "log_disk_waits_ms", "ms",
            "Time for which the disk of the transaction log has been unresponsive; normally 0.",
            s => (long)s.Counters.DiskWaits.TotalMilliseconds),
        TurnRow.Gauge(
            "log_disk_full", "", "1 while the log disk (or, in an ensemble, the dataDir disk) is full; else absent.",
            s => s.About.IsDiskFull ? 1 : null),
        TurnRow.Summary("snapshottime", "ms", "Time to write a snapshot.", s => s.Counters.SnapshotTimes),
        TurnRow.Summary("dbinittime", "ms", "Time to read the snapshot and the logs.", s => s.Counters.LoadTimes),
        TurnRow.Summary(
            "startup_snap_load_time", "ms", "Time to read the snapshot.",
            s => s.Counters.SnapshotLoadTimes),
        TurnRow.Summary("startup_txns_load_time", "ms", "Time to replay the logs.", s => s.Counters.LogLoadTimes),
        TurnRow.Summary(
            "startup_txns_loaded", "", "Transactions replayed from the logs.",
            s => s.Counters.LoadedTransactions),
        TurnRow.Counter("unrecoverable_error_count", "",
            "Always 0: the server exits after an unrecoverable error.", _ => 0),

        // The ensemble
        TurnRow.Gauge("quorum_size", "", "Voters of the ensemble.", s => s.Ensemble?.Voters.Count),
        TurnRow.OwnGauge(
            "quoll_is_member", "", "1 if the ensemble configuration includes this server, else 0.",
            s => s.Ensemble is null ? null : s.Ensemble.Members.ContainsKey(s.Quorum.ServerId) ? 1 : 0),
        TurnRow.OwnGauge("quoll_config_version", "",
            "Version of the ensemble configuration.", s => s.Ensemble?.Version),
        TurnRow.OwnGauge(
            "quoll_zxids_left", "",
            "Transactions left until the zxid counter overflows, which forces a leader election.",
            s => uint.MaxValue - (s.Status.LastProcessed.Value & uint.MaxValue)),
        TurnRow.Gauge(
            "leader_id", "", "On a learner: the server that it follows, which for an observer may be a follower.",
            s => s.Status.Follows),
        TurnRow.Gauge(
            "observer_master_id", "", "On an observer: the server that it follows.",
            s => s.Status.State == ServerState.Observing ? s.Status.Follows : null),
        TurnRow.Gauge(
            "synced_observers", "",
            "On the leader, and on followers with observerMasterPort: observers that replicate from this server.",
            s => s.Leader?.Observers.Count ?? s.Status.SyncedObservers),
        TurnRow.Counter(
            "looking_count", "", "Times that the server began to look for a leader.",
            s => s.Counters.CountOf(NoticeKind.Looking)),
        TurnRow.Counter(
            "quoll_election_connections_kept_total", "", "Client connections kept open during an election.",
            s => s.Requests.KeptInElections) with { InMntr = false },
        TurnRow.Labelled(
            "quoll_election_connections_closed_total", MetricKind.Counter, "",
            "Client connections closed because of an election, by reason.",
            s => TurnRow.By<Fallback>(s.Requests.Fallbacks)) with { InMntr = false },
        TurnRow.Summary("election_time", "ms", "Duration of each election.", s => s.Protocol.Elections),
        TurnRow.Summary(
            "unavailable_time", "ms", "Duration of each period in which clients were not served.",
            s => s.Protocol.Unavailable),
        TurnRow.Summary(
            "leader_unavailable_time", "ms",
            "Duration of each period without service that ended with this server as the leader.",
            s => s.Protocol.UnavailableAsLeader),
        TurnRow.Summary(
            "follower_sync_time", "ms", "Time from an election until this follower began to serve clients.",
            s => s.Protocol.FollowerSyncs),
        TurnRow.Summary(
            "observer_sync_time", "ms", "Time from an election until this observer began to serve clients.",
            s => s.Protocol.ObserverSyncs),
        TurnRow.Counter("diff_count", "",
            "Learners that were synchronized from the transaction log (DIFF).", s => s.Protocol.Diffs),
        TurnRow.Counter("snap_count", "", "Learners that were sent a snapshot.", s => s.Protocol.Snapshots),
        TurnRow.Counter("proposal_count", "", "Transactions that this server proposed.", s => s.Protocol.Proposals),
        TurnRow.Counter(
            "commit_count", "", "Transactions that this server committed as the leader.",
            s => s.Protocol.Commits),
        TurnRow.Latency(
            "proposal_latency", "Time from a transaction's creation until a learner receives it.",
            s => s.Protocol.UntilProposed),
        TurnRow.Latency(
            "quorum_ack_latency", "Time from a transaction's creation until a quorum acknowledges it.",
            s => s.Protocol.UntilAcknowledged),
        TurnRow.Latency(
            "commit_propagation_latency", "Time from a transaction's creation until a learner receives its commit.",
            s => s.Protocol.UntilCommitted),
        TurnRow.Latency(
            "propagation_latency", "Time from a transaction's creation until this server applies it.",
            s => s.Protocol.UntilApplied),
        TurnRow.Latencies(
            "ack_latency", "Time until a follower acknowledges a proposal, by the follower's server id.",
            s => s.Protocol.Acknowledgements),
        TurnRow.OwnGauge(
            "quoll_lease_remaining", "ms",
            "Time left on the lease: how long this server may answer requests without hearing from the quorum.",
            s => s.About.LeaseLeft),
        TurnRow.Gauge(
            "lease_ended", "",
            "1 while the server answers no requests because it has lost contact with the quorum; otherwise absent.",
            s => s.About.LacksLease ? 1 : null),
        TurnRow.Gauge(
            "slowest_learner_lag", "ms",
            "The age of the oldest ping that a learner has not answered, if above 10 s; otherwise absent.",
            s => s.About.Lags.Where(lag => lag.Milliseconds > 10_000).Max(lag => (long?)lag.Milliseconds)),
        TurnRow.Labelled(
            "quoll_learner_lag", MetricKind.Gauge, "ms", "Age of each learner's oldest unanswered ping, by server id.",
            s => s.About.Lags.Select(lag => ($"{lag.Server}", lag.Milliseconds))) with { InMntr = false },
        TurnRow.Labelled(
            "quoll_learner_backlog_bytes", MetricKind.Gauge, "bytes",
            "Size of the committed transactions that are queued for each learner, by server id.",
            s => s.About.Lags.Select(lag => ($"{lag.Server}", lag.Bytes))) with { InMntr = false },

        // The leader
        TurnRow.Gauge(
            "learners", "",
            "On the leader: connected followers and observers, including those that are still synchronizing.",
            s => s.Leader?.Learners),
        TurnRow.Gauge(
            "synced_followers", "", "On the leader: followers that are in sync; normally one less than quorum_size.",
            s => s.Leader?.Followers.Count),
        TurnRow.Gauge(
            "synced_non_voting_followers", "", "On the leader: followers that are not voters in this configuration.",
            s => s.Ensemble is { } ensemble ? s.Leader?.Followers.Except(ensemble.Voters).Count() : null),
        TurnRow.Gauge("pending_syncs", "", "On the leader: pending sync requests.", s => s.Leader?.PendingSyncs),
        TurnRow.Gauge("leader_uptime", "ms", "On the leader: time since it began to serve.", s => s.Leader?.LeadsFor),
        TurnRow.Gauge(
            "last_proposal_size", "bytes", "On the leader: size of its last transaction; -1 before the first.",
            s => s.Leader?.LastProposalSize),
        TurnRow.Gauge(
            "max_proposal_size", "bytes", "On the leader: size of its largest transaction; -1 before the first.",
            s => s.Leader is null ? null : s.Status.ProposalSizes.MaxOrNone),
        TurnRow.Gauge(
            "min_proposal_size", "bytes", "On the leader: size of its smallest transaction; -1 before the first.",
            s => s.Leader is null ? null : s.Status.ProposalSizes.MinOrNone),
    ];

    /// <summary>The metrics that are read outside the turn, because they may wait for the system.</summary>
    public static IReadOnlyList<Metric<HostSource>> OfHost { get; } =
    [
        HostRow.Gauge(
            "serial_work_percent", "percent",
            "Utilization of the server's single-threaded part, as a share of one core.",
            s => s.Parts.SerialPercent()),
        HostRow.Gauge(
            "disk_free_bytes", "bytes", "Free space on the snapshot disk or the log disk, whichever is fuller.",
            s => s.FullerDisk?.Free),
        HostRow.Gauge("disk_size_bytes", "bytes",
            "Size of the snapshot disk or the log disk, whichever is fuller.", s => s.FullerDisk?.Size),
        HostRow.Labelled(
            "quoll_disk_free_bytes", MetricKind.Gauge, "bytes",
            "Free disk space for snapshots (label key=data) and for the transaction log (key=log).",
            s => s.Disks.Select(disk => (disk.Name, disk.Free))) with { InMntr = false },
        HostRow.Labelled(
            "quoll_disk_size_bytes", MetricKind.Gauge, "bytes", "Size of each of those disks.",
            s => s.Disks.Select(disk => (disk.Name, disk.Size))) with { InMntr = false },
        HostRow.OwnGauge(
            "quoll_backup_age_seconds", "s", "Age of this server's last successful backup; absent if there is none.",
            s => (long?)s.BackupAge?.TotalSeconds),

        // TLS
        .. OfCertificate("client", "clients"), .. OfCertificate("quorum", "quorum TLS"),
        .. OfCertificate("admin", "the admin server"), .. OfCertificate("metrics", "metrics"),
        HostRow.Gauge(
            "connected_certificate_days_left", "days",
            "Time until the first certificate expires with which a client is connected, of those issued for at least "
            + "30 days.",
            s => s.Parts.Certificates.DaysLeftOfConnected),
        HostRow.Gauge(
            "peer_connections_with_tls", "",
            "TLS connections with other servers. Present only if quorum TLS is configured.",
            s => s.Parts.PeerConnections()?.WithTls),
        HostRow.Gauge(
            "peer_connections_without_tls", "",
            "Plaintext connections with other servers. Present only if quorum TLS is configured.",
            s => s.Parts.PeerConnections()?.WithoutTls),

        // The process
        HostRow.Gauge("open_file_descriptor_count", "", "Open files and sockets.", s => s.Files.Open),
        HostRow.Gauge(
            "max_file_descriptor_count", "", "Limit of open files and sockets; -1 if it is unknown.",
            s => s.Files.Max),
        HostRow.OwnGauge("process_open_fds", "", "Open files and sockets.", s => s.Files.Open),
        HostRow.OwnGauge(
            "process_max_fds", "", "Limit of open files and sockets; -1 if it is unknown.",
            s => s.Files.Max),
        HostRow.Seconds(
            "process_cpu_seconds_total", MetricKind.Counter, "Processor time.",
            _ => OfProcess(self => self.TotalProcessorTime)),
        HostRow.Seconds(
            "process_start_time_seconds", MetricKind.Gauge, "The start time of the process, as Unix time.",
            _ => OfProcess(self => self.StartTime.ToUniversalTime() - DateTime.UnixEpoch)),
        HostRow.OwnGauge(
            "process_resident_memory_bytes", "bytes", "Resident memory.",
            _ => OfProcess(self => self.WorkingSet64)),
        HostRow.OwnGauge(
            "process_virtual_memory_bytes", "bytes", "Virtual memory.",
            _ => OfProcess(self => self.VirtualMemorySize64)),
        HostRow.OwnGauge(
            "dotnet_gc_last_collection_heap_size_bytes", "bytes", "Heap size after the last garbage collection.",
            _ => GC.GetGCMemoryInfo().HeapSizeBytes),
        HostRow.Seconds(
            "dotnet_gc_pause_time_seconds_total", MetricKind.Counter,
            "Total time for which garbage collection has paused the process.",
            _ => GC.GetTotalPauseDuration()),
        HostRow.OwnGauge("dotnet_thread_pool_thread_count", "",
            "Threads in the .NET thread pool.", _ => ThreadPool.ThreadCount),
    ];

    public static IEnumerable<Metric> All => [.. OfTurn, .. OfHost];

    public static (string Why, long Ms)[] WaitsOf(Introspection about) =>
        [.. TurnRow.By<WaitReason>(about.Requests.Waited).Where(wait => wait.Label != "none")];

    public static Reading[] ReadOnTurn(TurnSource source) => [.. OfTurn.SelectMany(metric => metric.Read(source))];

    private static Metric<HostSource>[] OfCertificate(string port, string purpose) =>
    [
        HostRow.Gauge(
            $"{port}_certificate_days_left", "days", $"Time until this server's certificate for {purpose} expires.",
            s => s.Parts.Certificates.DaysLeftOf(port)),
        HostRow.Gauge(
            $"{port}_certificate_faults", "",
            $"1 while a new certificate for {purpose} is on disk but was rejected, else 0.",
            s => s.Parts.Certificates.FaultsOf(port)),
    ];

    private static T OfProcess<T>(Func<Process, T> read)
    {
        using var self = Process.GetCurrentProcess();
        return read(self);
    }
}

using Quoll.Core;
using Quoll.Protocol;

namespace Quoll.Server.Status;

/// <summary>The values of one summary for monitoring, by its key in Apache's servers.</summary>
/// <param name="Key">The key.</param>
/// <param name="SummaryValues">The values.</param>
/// <param name="Label">For one of several summaries with this key: the server that it is about.</param>
internal readonly record struct Series(string Key, SummaryValues SummaryValues, string? Label = null)
{
    /// <summary>True if <c>mntr</c> has its quantiles, too.</summary>
    public bool IsDetailed { get; init; }
}

/// <summary>The peer's counters and summaries for monitoring. They are copied on its turn.</summary>
internal static class PeerMetrics
{
    private static readonly (string Key, EventType Type)[] WatchEvents =
    [
        ("node_created_watch_count", EventType.NodeCreated), ("node_deleted_watch_count", EventType.NodeDeleted),
        ("node_changed_watch_count", EventType.NodeDataChanged), ("node_children_watch_count", EventType.NodeChildrenChanged),
    ];

    public static (string Key, long Value)[] CountersOf(Introspection about)
    {
        var (clients, protocol) = (about.Requests, about.Protocol);
        return
        [
            ("connection_request_count", clients.ConnectRequests), ("connection_revalidate_count", clients.ResumeRequests),
            ("connection_drop_count", clients.Dropped),
            ("bytes_received_count", clients.ReceivedBytes), ("response_bytes", clients.ResponseSizes.Sum),
            ("request_throttle_wait_count", clients.ThrottleWaits), ("throttled_ops", clients.ThrottledRequests),
            ("stale_requests_dropped", clients.StaleRequests), ("digest_mismatches_count", about.DigestMismatches),
            ("proposal_count", protocol.Proposals), ("commit_count", protocol.Commits),
            ("diff_count", protocol.Logs), ("snap_count", protocol.Trees), ("revalidate_count", protocol.Revalidations),
        ];
    }

    public static Series[] SummariesOf(Introspection about)
    {
        var (clients, protocol) = (about.Requests, about.Protocol);
        return
        [
            Detailed("readlatency", clients.ReadLatency), Detailed("updatelatency", clients.UpdateLatency),
            Detailed("request_throttle_queue_time_ms", clients.ThrottleTime),
            Detailed("proposal_latency", protocol.UntilProposed), Detailed("quorum_ack_latency", protocol.UntilAcknowledged),
            Detailed("commit_propagation_latency", protocol.UntilCommitted), Detailed("propagation_latency", protocol.UntilApplied),
            .. protocol.Acknowledgements.Select(each => Detailed("ack_latency", each.Value) with { Label = $"{each.Key}" }),
            Simple("election_time", protocol.Elections), Simple("unavailable_time", protocol.Unavailable),
            Simple("leader_unavailable_time", protocol.UnavailableAsLeader),
            Simple("follower_sync_time", protocol.FollowerSyncs), Simple("observer_sync_time", protocol.ObserverSyncs),
            .. WatchEvents.Select(each => Simple(each.Key, about.WatchEvents(each.Type))),
        ];
    }

    private static Series Simple(string key, Summary summary) => new(key, SummaryValues.Of(summary));

    private static Series Detailed(string key, Summary summary) => Simple(key, summary) with { IsDetailed = true };
}

namespace Quoll.Tools.StatusClient;

/// <summary>A fault that a Quoll server reports while it keeps its role. No quorum can rely on that server.</summary>
/// <param name="Health">The health of a server with this fault.</param>
/// <param name="Line">The start of its line in <c>srvr</c>.</param>
/// <param name="Metric">Its key in <c>mntr</c>, whose value is above 0 while it lasts.</param>
/// <param name="Summary">The rest of a sentence that begins with the server.</param>
/// <param name="Detail">The text of a finding, in which {0} is the metric's value.</param>
/// <param name="Advice">What the operator can do.</param>
internal sealed record ServerFault(
    ServerHealth Health, string Line, string Metric, string Summary, string Detail, string Advice)
{
    /// <summary>The most serious comes first.</summary>
    public static IReadOnlyList<ServerFault> All { get; } =
    [
        new(ServerHealth.NoLease, "Lease: ended", "zk_lease_ended",
            Summary: "answers no requests, because it has lost contact with the quorum",
            Detail: "it answers no requests, because it has lost contact with the quorum",
            Advice: "Check the other servers, and the network between them."),
        new(ServerHealth.DiskFull, "Disk: full", "zk_log_disk_full",
            Summary: "has a full disk",
            Detail: "its disk is full",
            Advice: "Free some disk space. "
                + "Writes need space in dataLogDir, and a change of leader needs space in dataDir."),
        new(ServerHealth.DiskHung, "Disk: hangs", "zk_log_disk_waits_ms",
            Summary: "acknowledges no writes, because its disk hangs",
            Detail: "its disk has not answered for {0} ms",
            Advice: "Check its storage: this server cannot acknowledge writes."),
    ];

    public static ServerFault? Of(ServerHealth health) => All.FirstOrDefault(fault => fault.Health == health);

    public static ServerFault? In(string[] srvrLines) =>
        All.FirstOrDefault(fault => srvrLines.Any(line => line.StartsWith(fault.Line, StringComparison.Ordinal)));

    public static ServerFault? In(MonitorNumbers numbers) => All.FirstOrDefault(fault => numbers[fault.Metric] > 0);
}

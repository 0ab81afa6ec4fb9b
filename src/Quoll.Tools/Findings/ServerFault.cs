namespace Quoll.Tools.Findings;

/// <summary>A fault that a Quoll server reports while it keeps its role. No quorum can rely on that server.</summary>
/// <param name="Kind">The kind of its finding.</param>
/// <param name="Line">The start of its line in <c>srvr</c>.</param>
/// <param name="Metric">Its key in <c>mntr</c>, whose value is above 0 while it lasts.</param>
/// <param name="Summary">The rest of a sentence that begins with the server.</param>
/// <param name="Advice">What the operator can do.</param>
internal sealed record ServerFault(FindingKind Kind, string Line, string Metric, string Summary, string Advice)
{
    public static readonly ServerFault NoLease = new(FindingKind.NoLease, "Lease: ended", "zk_lease_ended",
        "answers no requests, because it has lost contact with the quorum",
        "Check the other servers, and the network between them.");

    /// <summary>The most serious comes first.</summary>
    public static IReadOnlyList<ServerFault> All { get; } =
    [
        NoLease,
        new(FindingKind.FullDisk, "Disk: full", "zk_log_disk_full", "has a full disk",
            "Free some disk space. Writes need space in dataLogDir, and a change of leader needs space in dataDir."),
        new(FindingKind.HungDisk, "Disk: hangs", "zk_log_disk_waits_ms",
            "acknowledges no writes, because its disk hangs", "Check its storage."),
    ];
}

using System.Reflection;
using Quoll.Core;
using Quoll.Storage;

namespace Quoll.Server.Status;

/// <summary>
/// Counters of the host, beside those of the peer. They are read and written without a lock, and so may be slightly wrong.
/// </summary>
internal sealed class ServerCounters
{
    private static readonly CloseReason[] Rejections =
    [
        CloseReason.TooManyConnections, CloseReason.NoFileDescriptors, CloseReason.NoMemoryForSocket,
        CloseReason.TlsRequired, CloseReason.TlsFailed,
    ];

    private readonly long[] _notices = new long[Enum.GetValues<NoticeKind>().Length];
    private int _handshakes;

    /// <summary>The connections of clients that have ended, by <see cref="CloseReason"/>.</summary>
    public long[] Closed { get; } = new long[Enum.GetValues<CloseReason>().Length];

    public long ConnectionsRejected => Rejections.Sum(CountOf);

    /// <summary>TLS handshakes with clients that have begun and not ended.</summary>
    public int Handshakes => _handshakes;

    public long FailedHandshakes { get; private set; }

    /// <summary>The log's disk has been hanging for this time; zero if it does not.</summary>
    public TimeSpan DiskWaits { get; set; }

    /// <summary>The message for operators while the disk does not answer; otherwise null.</summary>
    public string? Fault => DiskWaits == TimeSpan.Zero
        ? null
        : $"the disk of the transaction log has not answered for {DiskWaits.TotalSeconds:0} s";

    /// <summary>Has no effect; Apache's servers select messages for their log by it.</summary>
    public long TraceMask { get; set; } = 306;

    /// <summary>Four-letter words received.</summary>
    public long Words { get; set; }

    /// <summary>Null until the admin side has started.</summary>
    public IToolWords? Tools { get; set; }

    public RecentEvents Events { get; } = new();

    /// <summary>Changes that a quota refused, by the first part of their paths; used on the peer's turn only.</summary>
    public SortedDictionary<string, long> QuotaRefusals { get; } = new(StringComparer.Ordinal);

    /// <summary>Syncs that took longer than <c>fsync.warningthresholdms</c>.</summary>
    public long SlowSyncs { get; set; }

    /// <summary>Duration of the log's syncs, in milliseconds.</summary>
    public Summary SyncTimes { get; } = new() { Quantiles = new Quantiles() };

    public Summary SnapshotTimes { get; } = new();

    public Summary LoadTimes { get; } = new();

    public Summary SnapshotLoadTimes { get; } = new();

    public Summary LogLoadTimes { get; } = new();

    public Summary LoadedTransactions { get; } = new();

    public DateTimeOffset Started { get; } = DateTimeOffset.UtcNow;

    public void AddQuotaRefusal(string path)
    {
        var name = path.Split('/')[1];
        QuotaRefusals[name] = QuotaRefusals.GetValueOrDefault(name) + 1;
    }

    /// <summary>On the peer's turn: begins all counters and summaries again, as Apache's servers do.</summary>
    public void Reset(Introspection about)
    {
        about.ResetStats();
        Words = FailedHandshakes = 0;
        Array.Clear(Closed);
        Array.Clear(_notices);
        QuotaRefusals.Clear();
        Summary[] all = [SyncTimes, SnapshotTimes, LoadTimes, SnapshotLoadTimes, LogLoadTimes, LoadedTransactions];
        foreach (var summary in all)
            summary.Reset();
    }

    public void AddNotice(NoticeKind kind) => _notices[(int)kind]++;

    /// <summary>How often the peer has reported this.</summary>
    public long CountOf(NoticeKind kind) => _notices[(int)kind];

    public void AddClosed(CloseReason reason) => Interlocked.Increment(ref Closed[(int)reason]);

    public long CountOf(CloseReason reason) => Closed[(int)reason];

    public void AddSync(TimeSpan took) => SyncTimes.Add((long)took.TotalMilliseconds);

    /// <summary>A snapshot was written.</summary>
    public void AddSnapshot(TimeSpan took) => SnapshotTimes.Add((long)took.TotalMilliseconds);

    /// <summary>The state was read from disk.</summary>
    public void AddLoad(RecoveryReport report)
    {
        LoadTimes.Add((long)(report.SnapshotTime + report.LogTime).TotalMilliseconds);
        SnapshotLoadTimes.Add((long)report.SnapshotTime.TotalMilliseconds);
        LogLoadTimes.Add((long)report.LogTime.TotalMilliseconds);
        LoadedTransactions.Add(report.Transactions);
    }

    /// <summary>A client begins a TLS handshake. The caller must end it.</summary>
    public void BeginHandshake() => Interlocked.Increment(ref _handshakes);

    public void EndHandshake(bool succeeded)
    {
        Interlocked.Decrement(ref _handshakes);
        FailedHandshakes += succeeded ? 0 : 1;
    }

    /// <summary>The protocol level that clients may expect, then our own version, in the form that tools parse.</summary>
    public static string FullVersion { get; } = $"3.9.5-quoll-{OwnVersion}{Built}";

    public static string OwnVersion =>
        BuildFact("QuollVersion") ?? typeof(ServerCounters).Assembly.GetName().Version!.ToString(3);

    private static string Built => BuildFact("BuiltOn") is { } time ? $", built on {time} UTC" : "";

    // The build puts these into the program. For an embedded server, the packed library has the version.
    private static string? BuildFact(string key) =>
        new[] { Assembly.GetEntryAssembly(), typeof(ServerCounters).Assembly }
            .SelectMany(assembly => assembly?.GetCustomAttributes<AssemblyMetadataAttribute>() ?? [])
            .FirstOrDefault(fact => fact.Key == key)?.Value;
}

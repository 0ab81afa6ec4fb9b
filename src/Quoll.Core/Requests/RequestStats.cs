using System.ComponentModel;
using Quoll.Core.Clients;
using Quoll.Core.Tree;
using Quoll.Protocol;

namespace Quoll.Core.Requests;

/// <summary>The numbers of frames received and sent, and the latencies of requests in milliseconds.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class RequestStats
{
    /// <summary>The counted operations have numbers from -11 to 107, which differ in these bits.</summary>
    private const int OpMask = 127;

    private static readonly OpCode[] SharedOps = [.. Enum.GetValues<OpCode>().Where(SharedReads.MayAnswer)];
    private readonly long[] _operations = new long[OpMask + 1];

    public long Received { get; set; }

    public long Sent { get; set; }

    /// <summary>Bytes received.</summary>
    internal long ReceivedBytes { get; private set; }

    /// <summary>Bytes of the frames sent, without their lengths.</summary>
    internal Summary ResponseSizes { get; } = new();

    /// <summary>Requests to begin or to resume a session.</summary>
    internal long ConnectRequests { get; set; }

    /// <summary>Those to resume one.</summary>
    internal long ResumeRequests { get; set; }

    /// <summary>Connections that ended although their client had not closed its session.</summary>
    internal long Dropped { get; set; }

    /// <summary>Connections that have outlived an election.</summary>
    internal long KeptInElections { get; set; }

    /// <summary>Connections that were closed because of an election, by <see cref="Fallback"/>.</summary>
    internal long[] Fallbacks { get; } = new long[Enum.GetValues<Fallback>().Length];

    public Summary Latency { get; } = new();

    public Summary ReadLatency { get; } = new() { Quantiles = new Quantiles() };

    public Summary UpdateLatency { get; } = new() { Quantiles = new Quantiles() };

    /// <summary>The times for which throttled requests have waited.</summary>
    internal Summary ThrottleTime { get; } = new() { Quantiles = new Quantiles() };

    /// <summary>Requests that had to wait because others were being processed.</summary>
    internal long ThrottleWaits { get; set; }

    /// <summary>Throttled requests that waited too long, and failed.</summary>
    internal long ThrottledRequests { get; set; }

    /// <summary>Throttled requests that were dropped, because their clients had disconnected.</summary>
    internal long StaleRequests { get; set; }

    /// <summary>The table of the tree that is served.</summary>
    internal NamespaceTable? Namespaces { get; set; }

    internal long CountOf(OpCode op) => _operations[(int)op & OpMask];

    internal void OnOperation(OpCode op) => _operations[(int)Operations.ShownAs(op) & OpMask]++;

    internal void OnReceived(int bytes)
    {
        Received++;
        ReceivedBytes += bytes;
    }

    internal void OnSent(int bytes)
    {
        Sent++;
        ResponseSizes.Add(bytes);
    }

    /// <summary>Takes over the numbers of reads that were answered at once.</summary>
    internal void Take(RequestStats reads, NamespaceBytes byNamespace)
    {
        if (reads.Received == 0)
            return;
        Received += reads.Received;
        Sent += reads.Sent;
        ReceivedBytes += reads.ReceivedBytes;
        ResponseSizes.Add(reads.ResponseSizes);
        Latency.Add(0, reads.Received);
        ReadLatency.Add(0, reads.Received);
        foreach (var op in SharedOps)
            _operations[(int)op & OpMask] += reads.CountOf(op);
        Namespaces?.Reads.Take(byNamespace, Namespaces.End);
        reads.Reset();
    }

    public void Reset()
    {
        Received = Sent = ThrottleWaits = ThrottledRequests = StaleRequests = 0;
        ReceivedBytes = ConnectRequests = ResumeRequests = Dropped = KeptInElections = 0;
        Array.Clear(Fallbacks);
        Array.Clear(Waited);
        Array.Clear(_operations);
        Namespaces?.Reset();
        ResponseSizes.Reset();
        ThrottleTime.Reset();
        Latency.Reset();
        ReadLatency.Reset();
        UpdateLatency.Reset();
    }

    /// <summary>The milliseconds for which requests have waited, by <see cref="Clients.WaitReason"/>.</summary>
    internal long[] Waited { get; } = new long[Enum.GetValues<Clients.WaitReason>().Length];

    internal void OnWaited(Clients.WaitReason reason, long milliseconds) => Waited[(int)reason] += milliseconds;
}

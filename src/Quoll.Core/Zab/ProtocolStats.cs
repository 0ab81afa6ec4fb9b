using System.Buffers.Binary;

namespace Quoll.Core.Zab;

/// <summary>
/// What a server has sent to and received from others, and how long transactions, elections and synchronizations took, in milliseconds.
/// Transactions have the leader's wall clock, so between servers the times are as exact as their clocks.
/// </summary>
internal sealed class ProtocolStats
{
    private const int TimeOffset = 20;

    /// <summary>Server ids are bytes in session ids, so no ensemble has more.</summary>
    private const int MaxServers = 256;

    private long _servesSince;
    private Instant? _unavailableSince;
    private Instant? _looksSince;
    private Instant _elected;

    /// <summary>The time of the running step, in milliseconds since 1970.</summary>
    public long WallClock { get; set; }

    /// <summary>Transactions that this server has proposed as a leader, and those that it has committed.</summary>
    public long Proposals { get; private set; }

    public long Commits { get; private set; }

    /// <summary>Learners that were sent a part of the log, and those that were sent a snapshot.</summary>
    public long Diffs { get; set; }

    public long Snapshots { get; set; }

    /// <summary>Sessions that a learner has asked about, because their clients had moved to it.</summary>
    public long Revalidations { get; set; }

    /// <summary>From the begin of an election until this server leads or follows.</summary>
    public Summary Elections { get; } = new();

    /// <summary>From the election until this server serves clients, as a follower and as an observer.</summary>
    public Summary FollowerSyncs { get; } = new();

    public Summary ObserverSyncs { get; } = new();

    /// <summary>The times in which this server served no clients.</summary>
    public Summary Unavailable { get; } = new();

    /// <summary>Those of them after which this server led.</summary>
    public Summary UnavailableAsLeader { get; } = new();

    /// <summary>From the creation of a transaction until a learner receives it.</summary>
    public Summary UntilProposed { get; } = new() { Quantiles = new Quantiles() };

    /// <summary>Until a quorum has acknowledged it; on the leader.</summary>
    public Summary UntilAcknowledged { get; } = new() { Quantiles = new Quantiles() };

    /// <summary>Until a learner receives its commit.</summary>
    public Summary UntilCommitted { get; } = new() { Quantiles = new Quantiles() };

    /// <summary>Until this server has applied it.</summary>
    public Summary UntilApplied { get; } = new() { Quantiles = new Quantiles() };

    /// <summary>From a proposal until a follower acknowledges it, by the follower; one transaction at a time is measured.</summary>
    public SortedList<long, Summary> Acknowledgements { get; } = [];

    /// <summary>The time at which the leader created a transaction; 0 for bytes that are none.</summary>
    public static long TimeOf(ReadOnlySpan<byte> txn) =>
        txn.Length < TimeOffset + sizeof(long) ? 0 : BinaryPrimitives.ReadInt64BigEndian(txn[TimeOffset..]);

    /// <summary>Adds the age of a transaction. Those from before this server served are history: their age says nothing.</summary>
    public void AddAge(Summary ages, long created)
    {
        if (created >= _servesSince && created <= WallClock)
            ages.Add(WallClock - created);
    }

    public void OnProposed() => Proposals++;

    public void OnCommitted(ReadOnlySpan<byte> txn)
    {
        Commits++;
        AddAge(UntilAcknowledged, TimeOf(txn));
    }

    public void OnAcknowledged(long server, long took)
    {
        if (!Acknowledgements.TryGetValue(server, out var times))
        {
            if (Acknowledgements.Count == MaxServers)
                return;
            Acknowledgements[server] = times = new Summary { Quantiles = new Quantiles() };
        }

        times.Add(took);
    }

    /// <summary>This server serves no clients from now on.</summary>
    public void OnUnavailable(Instant now)
    {
        _servesSince = long.MaxValue;
        _unavailableSince ??= now;
    }

    public void OnLooking(Instant now)
    {
        OnUnavailable(now);
        _looksSince ??= now;
    }

    public void OnElected(Instant now)
    {
        Elections.Add(now - (_looksSince ?? now));
        _looksSince = null;
        _elected = now;
    }

    /// <summary>This server serves clients from now on, as the leader.</summary>
    public void OnLeading(Instant now)
    {
        UnavailableAsLeader.Add(now - (_unavailableSince ?? now));
        OnServing(now);
    }

    /// <summary>This server serves clients from now on, as a learner.</summary>
    public void OnFollowing(Instant now, bool votes)
    {
        (votes ? FollowerSyncs : ObserverSyncs).Add(now - _elected);
        OnServing(now);
    }

    public void Reset()
    {
        Proposals = Commits = Diffs = Snapshots = Revalidations = 0;
        foreach (var summary in (Summary[])
            [Elections, FollowerSyncs, ObserverSyncs, Unavailable, UnavailableAsLeader, UntilProposed, UntilAcknowledged, UntilCommitted,
                UntilApplied, .. Acknowledgements.Values])
            summary.Reset();
    }

    private void OnServing(Instant now)
    {
        Unavailable.Add(now - (_unavailableSince ?? now));
        _unavailableSince = null;
        _servesSince = WallClock;
    }
}

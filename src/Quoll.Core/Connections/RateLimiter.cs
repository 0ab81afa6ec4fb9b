using Quoll.Core.Access;
using Quoll.Core.Clients;
using Quoll.Core.Requests;
using Quoll.Protocol;

namespace Quoll.Core.Connections;

/// <param name="PerSecond">The requests of one identity or address; 0 means no limit.</param>
/// <param name="OnlyLogs">The server names the clients that exceed the limit, and delays nothing.</param>
internal readonly record struct RateLimitOptions(int PerSecond, bool OnlyLogs = false);

/// <summary>
/// Limits the requests per second of each identity or address. A request that overdraws its bucket still runs, and the
/// server then stops reading the connection until the debt is paid. So the peer queues nothing, and an idle client's
/// ping never waits. Pauses are short enough for real replies to keep the connection alive. The server must not invent
/// replies to pings instead: clients compute their leases from those.
/// </summary>
internal sealed class RateLimiter(PeerOptions options, List<Notice> notices)
{
    public const int MaxBuckets = 65_536;
    public const int MaxNoticesInMinute = 20;

    /// <summary>kazoo sends a ping after less than a third of its timeout, and gives up if that ping waits.</summary>
    private const int PausesInTimeout = 8;

    /// <summary>Shorter pauses would wake the host too often. The bucket keeps the tokens of the extra time.</summary>
    private const int MinPauseMs = 10;

    private const int MaxPauseMs = 5_000;
    private const int UpkeepPerSecond = 10;

    /// <summary>So many connections can use up their allowances together without overdrawing the bucket.</summary>
    private const int AllowancesInBucket = 64;

    private const int SweepEveryMs = 10_000;
    private const int Minute = 60_000;

    private readonly Dictionary<(string Scheme, string Name), TokenBucket> _buckets = [];
    private readonly Dictionary<SharedReads, List<Client>> _uncharged = [];
    private (Instant End, int Count) _noticed;
    private Instant _nextSweep;

    public bool IsOn => Rate > 0;

    /// <summary>The requests that have waited for the end of a pause, without those behind them.</summary>
    public long Delayed { get; private set; }

    /// <summary>The requests that have found their bucket empty, in both modes.</summary>
    public long Exceeded { get; private set; }

    public int BucketCount => _buckets.Count;

    private int Rate => options.RateLimit.PerSecond;

    /// <summary>Called when a request has arrived. True if it must wait.</summary>
    public static bool Delays(Client client, Instant now)
    {
        if (client.Pace is not { } pace || now >= pace.PausedUntil)
            return false;
        pace.HasWaited = true;
        return true;
    }

    /// <summary>The server has read a request from an open connection, while the limit is on.</summary>
    public void OnRequest(Client client, OpCode op, Instant now)
    {
        var pace = client.Pace ??= new ClientPace();
        Delayed += pace.HasWaited ? 1 : 0;
        pace.HasWaited = false;
        if (!TakeUpkeep(pace, op, now))
            Charge(client, 1, now);
    }

    public void AddReader(SharedReads reads) => _uncharged.Add(reads, []);

    /// <summary>True if a thread may answer a read of this client beside others.</summary>
    public bool MayShare(Client client) => !IsOn || client.Pace is { Allowance: > 0 };

    /// <summary>A thread has done so. It changes only its own list and its client, because others run, too.</summary>
    public void OnSharedRead(SharedReads reads, Client client, OpCode op, Instant now)
    {
        if (client.Pace is not { } pace || TakeUpkeep(pace, op, now))
            return;
        pace.Allowance--;
        if (pace.Uncharged++ == 0)
            _uncharged[reads].Add(client);
    }

    /// <summary>Charges the reads of other threads, and drops the buckets that a new one would equal.</summary>
    public void Advance(Instant now)
    {
        if (!IsOn)
            return;
        foreach (var clients in _uncharged.Values)
        {
            foreach (var client in clients)
            {
                Charge(client, client.Pace!.Uncharged, now);
                client.Pace.Uncharged = 0;
            }

            clients.Clear();
        }

        if (now < _nextSweep)
            return;
        _nextSweep = now + SweepEveryMs;
        foreach (var (owner, bucket) in _buckets)
        {
            if (bucket.IsFull(now) && now >= bucket.QuietUntil)
                _buckets.Remove(owner);
        }
    }

    /// <summary>The limit has changed: ends all pauses, and forgets all debts.</summary>
    public void Reset(IEnumerable<Client> clients)
    {
        _buckets.Clear();
        _noticed = default;
        foreach (var uncharged in _uncharged.Values)
            uncharged.Clear();
        foreach (var client in clients)
            client.Pace = null;
    }

    private static bool TakeUpkeep(ClientPace pace, OpCode op, Instant now) => op switch
    {
        OpCode.Ping or OpCode.Auth or OpCode.Sasl or OpCode.SetWatches or OpCode.SetWatches2 or OpCode.CloseSession =>
            pace.Upkeep.Take(1, now, UpkeepPerSecond, maxDebt: 0) == 0,
        _ => false,
    };

    private void Charge(Client client, int count, Instant now)
    {
        var (pace, owner) = (client.Pace!, AccessControl.VerifiedNameIn(client.Identities) ?? ("ip", client.Address));
        var maxPause = options.RateLimit.OnlyLogs ? 0 : Math.Min(client.SessionTimeout / PausesInTimeout, MaxPauseMs);
        var bucket = BucketOf(owner) ?? pace.Spare;
        var debt = bucket.Take(count, now, Rate, maxPause);
        pace.Allowance = (int)Math.Max(bucket.TokensAt(now, Rate) / AllowancesInBucket, 0);
        if (debt == 0)
            return;
        Exceeded += count;
        pace.PausedUntil = now + (long)Math.Min(Math.Max(debt, MinPauseMs), maxPause);
        if (now < bucket.QuietUntil || !TakeNotice(now))
            return;
        bucket.QuietUntil = now + Minute;
        var who = owner.Scheme == "ip" ? owner.Name : $"{owner.Scheme}:{owner.Name} at {client.Address}";
        var kind = options.RateLimit.OnlyLogs ? NoticeKind.RateExceeded : NoticeKind.RateLimited;
        notices.Add(new Notice(kind, client.SessionId, Rate, who));
    }

    private TokenBucket? BucketOf((string Scheme, string Name) owner)
    {
        if (!_buckets.TryGetValue(owner, out var bucket) && _buckets.Count < MaxBuckets)
            _buckets.Add(owner, bucket = new TokenBucket());
        return bucket;
    }

    private bool TakeNotice(Instant now)
    {
        if (now >= _noticed.End)
            _noticed = (now + Minute, 0);
        return _noticed.Count++ < MaxNoticesInMinute;
    }
}

namespace Quoll.Tools.StatusClient;

/// <summary>
/// Servers tell averages and counts since their start, which hide what happens now. With each answer to <c>mntr</c>, this finds the
/// averages of the last seconds, and the counts of the last minute.
/// </summary>
internal sealed class RecentNumbers
{
    /// <summary>The key of the sessions that have expired in the last minute.</summary>
    public const string EndedSessions = "ended_sessions";

    /// <summary>The key of the requests that have exceeded the rate limit in the last minute.</summary>
    public const string AboveRateLimit = "above_rate_limit";

    /// <summary>The key of the seconds since the server last refused a connection.</summary>
    public const string SinceRefusal = "seconds_since_refusal";

    private const long Period = 4000;
    private const long Minute = 60_000;
    private const long LifeOfLatency = 20_000;
    private const long LeastWait = 100;
    private readonly Dictionary<(string Server, string Key), State> _known = [];
    private readonly Dictionary<(string Server, string Key), Queue<(long At, double Count)>> _counts = [];
    private (double Count, long At) _refused;

    /// <summary>Replaces the averages since the start by recent ones, and adds the recent counts.</summary>
    public MonitorNumbers Of(string server, MonitorNumbers numbers, long now) => numbers
        .With("zk_avg_latency", Rounded(AverageOf(server, numbers, now, "readlatency", "updatelatency")))
        .Without(IsIdle(server, numbers, now) ? "zk_avg_latency" : null)
        .With("zk_avg_fsynctime", Rounded(AverageOf(server, numbers, now, "fsynctime")))
        .With(AboveRateLimit, GrowthOf(server, numbers, now, "zk_rate_limit_exceeded_count"))
        .With(EndedSessions, GrowthOf(server, numbers, now, "zk_stale_sessions_expired"));

    /// <summary>
    /// Adds the age of the last refusal, if there was one. Only a server can know that age, because it samples its own
    /// numbers from its start.
    /// </summary>
    public MonitorNumbers WithLastRefusal(MonitorNumbers own, long now)
    {
        lock (_known)
        {
            if (own["zk_connection_rejected"] is { } count && count != _refused.Count)
                _refused = (count, now);
            return _refused.Count > 0 ? own.With(SinceRefusal, Math.Max(now - _refused.At, 0) / 1000) : own;
        }
    }

    /// <param name="server">The server's name.</param>
    /// <param name="numbers">Its answer.</param>
    /// <param name="now">The time of the answer, in milliseconds.</param>
    /// <param name="keys">The names of the times, such as <c>fsynctime</c>. Their averages are taken together.</param>
    /// <returns>Null if the server has not measured any.</returns>
    public double? AverageOf(string server, MonitorNumbers numbers, long now, params string[] keys)
    {
        var count = keys.Sum(key => numbers[$"zk_cnt_{key}"] ?? 0);
        var sum = keys.Sum(key => numbers[$"zk_sum_{key}"] ?? 0);
        lock (_known)
        {
            if (!_known.TryGetValue((server, keys[0]), out var last) || count < last.Count)
                last = new State(0, 0, 0, null, 0);
            if (now - last.At < Period)
                return last.Average;
            var average = count > last.Count ? (sum - last.Sum) / (count - last.Count) : last.Average;
            _known[(server, keys[0])] = new State(now, count, sum, average, count > last.Count ? now : last.MeasuredAt);
            return average;
        }
    }

    /// <summary>By how much a count has grown in the last minute, or since it is asked for.</summary>
    public double GrowthOf(string server, MonitorNumbers numbers, long now, string key) =>
        GrowthOf(server, key, numbers[key] ?? 0, now);

    /// <summary>The waits of the last minute, from those since the start. Very short ones are left out.</summary>
    public WaitAnswer[] WaitsOf(string server, IEnumerable<(string Why, long Ms)> totals, long now) =>
    [
        .. totals.Select(total => new WaitAnswer(total.Why, GrowthOf(server, total.Why, total.Ms, now)))
            .Where(wait => wait.Ms >= LeastWait).OrderByDescending(wait => wait.Ms),
    ];

    // The average of an idle server's last requests must not keep its warning.
    private bool IsIdle(string server, MonitorNumbers numbers, long now)
    {
        lock (_known)
        {
            return _known.GetValueOrDefault((server, "readlatency")) is { Average: not null } last
                && now - last.MeasuredAt >= LifeOfLatency && !(numbers["zk_outstanding_requests"] > 0);
        }
    }

    private double GrowthOf(string server, string key, double count, long now)
    {
        lock (_counts)
        {
            var before = _counts.TryGetValue((server, key), out var found) ? found : _counts[(server, key)] = new();
            while (before.TryPeek(out var oldest) && (now - oldest.At > Minute || oldest.Count > count))
                before.Dequeue();
            if (before.Count == 0 || now - before.Last().At >= Period)
                before.Enqueue((now, count));
            return count - before.Peek().Count;
        }
    }

    private static double? Rounded(double? time) => time is { } known ? Math.Round(known, 2) : null;

    private sealed record State(long At, double Count, double Sum, double? Average, long MeasuredAt);
}

/// <summary>The sum of the times for which requests waited for one reason.</summary>
internal sealed record WaitAnswer(string Reason, double Ms);

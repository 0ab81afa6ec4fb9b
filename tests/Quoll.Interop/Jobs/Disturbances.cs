namespace Quoll.Interop.Jobs;

/// <summary>The periods in which a job need not start. At all other times, it counts as healthy.</summary>
internal sealed class Disturbances
{
    /// <summary>A healthy job starts within this time.</summary>
    private static readonly TimeSpan Slack = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private readonly List<(DateTime From, DateTime To)> _periods = [];

    public void Add(DateTime from, DateTime to)
    {
        lock (_gate)
            _periods.Add((from, to));
    }

    /// <summary>The times of a schedule with this period, from one moment to another.</summary>
    public static IEnumerable<DateTime> Times(DateTime from, DateTime to, TimeSpan period)
    {
        for (var time = from.AddTicks(period.Ticks - (from.Ticks % period.Ticks)); time < to; time += period)
            yield return time;
    }

    /// <summary>
    /// A time must start if the job is healthy for a second before the next time is due. The exception is a fault
    /// within its first second, which may hit the leader between the write of the record and the start.
    /// </summary>
    public bool Requires(DateTime due, TimeSpan period)
    {
        lock (_gate)
        {
            return !_periods.Exists(each => each.From >= due && each.From < due + Slack)
                && Times(due - Slack, due + period, Slack)
                    .Any(second => !_periods.Exists(each => each.From < second + Slack && each.To > second));
        }
    }
}

using System.Diagnostics;

namespace Quoll.Client.Session;

/// <summary>
/// Timers that need no thread pool. All share one thread, which runs while a timer exists, so a callback must not
/// block, start a thread, or call the program's code. A timer has no period, and carries no execution context.
/// </summary>
internal sealed class ClockThread : TimeProvider
{
    public static readonly ClockThread Instance = new();

    private static readonly TimeSpan MaxWait = TimeSpan.FromHours(1);
    private readonly object _gate = new();
    private readonly HashSet<Alarm> _alarms = [];
    private readonly long _start = Stopwatch.GetTimestamp();
    private TimeSpan _wakeAt;
    private volatile bool _isRunning;

    public bool IsRunning => _isRunning;

    private TimeSpan Now => Stopwatch.GetElapsedTime(_start);

    /// <exception cref="OutOfMemoryException">The system refuses the thread.</exception>
    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        var alarm = new Alarm(this, callback, state);
        lock (_gate)
        {
            if (!_isRunning)
                new Thread(Run) { IsBackground = true, Name = "Quoll clock" }.UnsafeStart();
            _isRunning = true;
            _alarms.Add(alarm);
            alarm.Change(dueTime, period);
        }

        return alarm;
    }

    private void Run()
    {
        var due = new List<Alarm>();
        while (TryWait(due))
        {
            due.ForEach(static alarm => alarm.Ring());
            due.Clear();
        }
    }

    // False if no timer is left. The next one starts a new thread.
    private bool TryWait(List<Alarm> due)
    {
        lock (_gate)
        {
            while (_alarms.Count > 0)
            {
                var now = Now;
                _wakeAt = now + MaxWait;
                foreach (var alarm in _alarms)
                {
                    if (alarm.Due <= now)
                    {
                        alarm.Due = TimeSpan.MaxValue;
                        due.Add(alarm);
                    }

                    _wakeAt = Lifetime.Earlier(_wakeAt, alarm.Due);
                }

                if (due.Count > 0)
                    return true;
                Monitor.Wait(_gate, (int)Math.Ceiling((_wakeAt - now).TotalMilliseconds));
            }

            _isRunning = false;
            return false;
        }
    }

    private sealed class Alarm(ClockThread clock, TimerCallback callback, object? state) : ITimer
    {
        public TimeSpan Due { get; set; } = TimeSpan.MaxValue;

        public void Ring() => callback(state);

        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            ArgumentOutOfRangeException.ThrowIfNotEqual(period, Timeout.InfiniteTimeSpan);
            lock (clock._gate)
            {
                Due = dueTime == Timeout.InfiniteTimeSpan ? TimeSpan.MaxValue : clock.Now + dueTime;
                if (Due < clock._wakeAt)
                    Monitor.Pulse(clock._gate);
                return true;
            }
        }

        public void Dispose()
        {
            lock (clock._gate)
            {
                if (clock._alarms.Remove(this) && clock._alarms.Count == 0)
                    Monitor.Pulse(clock._gate);
            }
        }

        public ValueTask DisposeAsync()
        {
            Dispose();
            return default;
        }
    }
}

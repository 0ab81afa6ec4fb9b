namespace Quoll.Jobs;

/// <summary>The options of a scheduled job. If hosts differ, those of the current leader apply.</summary>
public sealed record JobOptions
{
    /// <summary>
    /// The time zone of the schedule, such as <c>Europe/Berlin</c>. The default is <c>UTC</c>. When the clocks go
    /// forward, a skipped 02:30 runs at 03:00. When they go back, a repeated time runs once, unless the schedule's
    /// minute or hour has a wildcard, a range or a step.
    /// </summary>
    public string TimeZone { get; init; } = "UTC";

    /// <summary>
    /// How late a run may start, for example after all hosts were down. A later one is recorded as missed. The default
    /// is one hour, and the minimum one second.
    /// </summary>
    public TimeSpan MaxDelay { get; init; } = TimeSpan.FromHours(1);

    /// <summary>
    /// How often one scheduled time may start. The default is 1. A run that has failed or was interrupted starts again
    /// after ten seconds, until the next scheduled time, regardless of <see cref="MaxDelay"/>.
    /// </summary>
    public int Attempts { get; init; } = 1;
}

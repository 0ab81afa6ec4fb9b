using System.ComponentModel.DataAnnotations;
using System.Text.Json.Serialization;

namespace Quoll.Admin.Shapes;

/// <summary>The path of a scheduled job, a work queue, a partition group or a service.</summary>
internal sealed record FoundWork(
    string Path, [property: AllowedValues("job", "queue", "partitions", "service")] string Kind);

/// <summary><paramref name="Withheld"/> counts the znodes that the caller may not read.</summary>
internal sealed record WorkListAnswer(bool More, int Withheld, IReadOnlyList<WorkAnswer> Work);

/// <summary>A job, queue, partition group or service. A list omits their runs, items, members and instances.</summary>
internal sealed record WorkAnswer(
    string Path, [property: AllowedValues("job", "queue", "partitions", "service")] string Kind,
    IReadOnlyList<AlertAnswer> Alerts)
{
    /// <summary>Null also if the job's record is damaged.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public JobAnswer? Job { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<JobRunAnswer>? Runs { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public QueueAnswer? Queue { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<QueueItemAnswer>? Items { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<QueueItemAnswer>? DeadLetters { get; init; }

    /// <summary>The first waiting and delayed items. Only a delayed one has a next attempt.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<QueueItemAnswer>? Untried { get; init; }

    /// <summary>The queue whose dead letters are at this path.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? DeadLettersOf { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public PartitionsAnswer? Partitions { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<PartitionMemberAnswer>? Members { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public ServiceAnswer? Service { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<InstanceAnswer>? Instances { get; init; }
}

internal sealed record AlertAnswer(string Name, string Text);

/// <summary>
/// <paramref name="Instances"/> is null if an ACL hides them. <paramref name="Recent"/> counts the latest runs that
/// have ended, back to the first gap.
/// </summary>
internal sealed record JobAnswer(
    int? Instances, bool IsPaused, string Schedule, string TimeZone, long Next, long? LastSuccess, JobRunAnswer? Last,
    int Recent, int RecentFailures)
{
    /// <summary>A sentence, if the run in progress holds up the next one.</summary>
    public string? Delay { get; init; }
}

internal sealed record JobRunAnswer(
    long Due, int Attempt, string? By, long? Started, double? DurationMs, string Outcome, string? Detail,
    bool IsAfterGap);

/// <summary><paramref name="IsIdle"/> means that an item has been due for ten seconds, and none is in work.</summary>
internal sealed record QueueAnswer(
    int Count, int InWork, int Delayed, int Failing, int Dead, long? Oldest, bool IsPaused, bool IsIdle);

internal sealed record QueueItemAnswer(
    string Name, int Attempts, string? Consumer, long? InWorkSince, string? LastError, long? NextAttempt)
{
    /// <summary>The time at which the item was added, or set aside. Null if the caller may not read the item.</summary>
    public long? Since { get; init; }

    /// <summary>The beginning of the item's data, read as UTF-8.</summary>
    public string? Text { get; init; }
}

/// <summary>Sets of partitions are ranges, as in <c>0-41,50</c>.</summary>
internal sealed record PartitionsAnswer(
    int Count, int Members, string Unowned, string Failing, string Stuck, string? LastError);

/// <summary><paramref name="Error"/> is that of the member's first failing partition.</summary>
internal sealed record PartitionMemberAnswer(
    string Id, string Session, int Count, string Partitions, string Failing, string Stuck, string? Error);

/// <summary><paramref name="States"/> counts the instances, as in <c>2 serving, 1 away</c>.</summary>
internal sealed record ServiceAnswer(int Count, string States);

internal sealed record InstanceAnswer(
    string Id, [property: AllowedValues("serving", "unhealthy", "away")] string State, string Address, string? Session);

internal sealed record QueueBody(
    [property: AllowedValues("retry", "retry-dead", "drop", "add", "pause", "resume")] string? Action, string? Item,
    byte[]? Data);

/// <summary>The number of items that were retried, dropped or added.</summary>
internal sealed record QueueChangedAnswer(int Items);

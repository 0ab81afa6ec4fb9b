using Quoll.Recipes.Watching;

namespace Quoll.Jobs;

/// <summary>A job's znode, schedule and options.</summary>
internal sealed record JobPlan(string Path, JobSchedule Schedule, TimeSpan MaxDelay, int Attempts)
{
    /// <summary>The child of a job's znode that is its election.</summary>
    public const string LeaderName = "leader";

    /// <summary>The child of a job's znode that holds its <see cref="JobRecord"/>.</summary>
    public const string RecordName = "record";

    /// <summary>No run starts exactly on time, so with a much lower limit all runs would be missed.</summary>
    public static readonly TimeSpan LowestMaxDelay = TimeSpan.FromSeconds(1);

    public string LeaderPath => $"{Path}/{LeaderName}";

    public string RecordPath => $"{Path}/{RecordName}";

    /// <summary>Checks a user's settings, without a server.</summary>
    /// <exception cref="ArgumentException">A setting is invalid. The message names it and the cause.</exception>
    public static JobPlan Create(string path, string schedule, JobOptions options)
    {
        ZnodePaths.ValidateBelowRoot(path);
        if (options.MaxDelay < LowestMaxDelay)
            throw new ArgumentException($"MaxDelay is {options.MaxDelay}, but must be at least one second.");
        if (options.Attempts < 1)
            throw new ArgumentException($"Attempts is {options.Attempts}, but must be 1 or more.");
        return new JobPlan(path, ScheduleParser.Parse(schedule, options.TimeZone), options.MaxDelay, options.Attempts);
    }
}

namespace Quoll.Core;

/// <summary>
/// Counts the work of a step that the length of its replies does not show. The unit is the visit of one znode. A server
/// sends no pings during a step, so it begins no further request once the step has reached the limit.
/// </summary>
internal sealed class StepWork
{
    public const int Limit = 32 * 1024;

    /// <summary>The length of a short path in a request.</summary>
    private const int BytesOfVisit = 16;

    private const int EventsOfVisit = 8;

    private const int UsedWatchesOfVisit = 4;

    public long Visits { get; private set; }

    public bool IsAtLimit => Visits >= Limit;

    public void Add(long visits) => Visits += visits;

    /// <summary>Counts paths that were looked up or built, by their total length.</summary>
    public void AddPaths(long bytes) => Visits += bytes / BytesOfVisit;

    /// <summary>Counts the receivers of an event.</summary>
    public void AddEvents(int receivers) => Visits += receivers / EventsOfVisit;

    /// <summary>Counts the one-shot watches that an event has removed.</summary>
    public void AddUsedWatches(int watches) => Visits += watches / UsedWatchesOfVisit;

    public void Reset() => Visits = 0;
}

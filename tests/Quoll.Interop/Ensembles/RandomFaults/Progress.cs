namespace Quoll.Interop.Ensembles.RandomFaults;

/// <summary>Judges whether the job and the lock go on. "Random faults" in tests/README.md derives the limit.</summary>
internal static class Progress
{
    /// <summary>
    /// The servers notice a fault, and may need a second attempt to establish a leader. Then a session must expire for
    /// each of two faults, because a copy with a full disk keeps its session until its turn comes.
    /// </summary>
    public static readonly TimeSpan MaxGap =
        FaultInjector.SyncLimit + FaultInjector.InitLimit + (2 * FrozenClient.ExpiresWithin);

    /// <summary>Whether a majority of the voters is hit by none of the faults.</summary>
    public static bool IsDue(IReadOnlyList<Fault> faults, int voters, int observer) =>
        !faults.Any(fault => fault.Kind == FaultKind.KillOfAll)
        && 2 * faults.Count(fault => fault.HarmsVictim && fault.Victim != observer) < voters;

    /// <summary>Returns the longest time without a step so far, and fails if that exceeds the limit.</summary>
    /// <param name="period">Describes the round and its faults.</param>
    /// <param name="steps">The times of the steps, counted from the begin of the period.</param>
    /// <param name="now">The time at which the steps were about to be read.</param>
    public static TimeSpan Check(string period, ILookup<Work, TimeSpan> steps, TimeSpan now) =>
        Enum.GetValues<Work>().Max(work =>
        {
            TimeSpan[] times = [.. steps[work].Append(TimeSpan.Zero).Append(now).Order()];
            var (from, to) = times.Zip(times.Skip(1)).MaxBy(pair => pair.Second - pair.First);
            Assert.True(
                to - from <= MaxGap,
                $"the {(work == Work.Job ? "job" : "lock")} made no step for {(to - from).TotalSeconds:0.0} s "
                + $"(limit {MaxGap.TotalSeconds:0.0} s), from {from.TotalSeconds:0.0} s into {period}");
            return to - from;
        });

    /// <summary>
    /// Whether both have made more steps since a time than there are workers. Each worker that was waiting for the lock
    /// has then had its turn, or has lost its place.
    /// </summary>
    public static bool HasGoneOn(ILookup<Work, TimeSpan> steps, TimeSpan since, int workers) =>
        Enum.GetValues<Work>().All(work => steps[work].Count(time => time >= since) > workers);
}

namespace Quoll.Interop.Ensembles.RandomFaults;

/// <summary>The check of progress finds a job or a lock that stands still beside a healthy majority.</summary>
[Trait("server", "Quoll")]
public sealed class ProgressTests
{
    private const string Period = "round 7";
    private const int Observer = 4;

    private static readonly int[] Steady = [10, 30, 50, 70];

    [Theory]
    [InlineData(new int[0], "70.0 s (limit 51.6 s), from 0.0 s")]
    [InlineData(new[] { 52, 60 }, "52.0 s (limit 51.6 s), from 0.0 s")]
    [InlineData(new[] { 69, 1, 2 }, "67.0 s (limit 51.6 s), from 2.0 s")]
    [InlineData(new[] { 1, 18 }, "52.0 s (limit 51.6 s), from 18.0 s")]
    public void A_long_gap_of_either_work_fails_although_the_other_goes_on(int[] stalled, string gap)
    {
        Assert.Equal($"the job made no step for {gap} into {Period}", FailureOf(Steps(stalled, Steady)));
        Assert.Equal($"the lock made no step for {gap} into {Period}", FailureOf(Steps(Steady, stalled)));

        static string FailureOf(ILookup<Work, TimeSpan> steps) =>
            Assert.ThrowsAny<Exception>(() => Progress.Check(Period, steps, TimeSpan.FromSeconds(70))).Message;
    }

    [Fact]
    public void A_gap_within_the_limit_is_only_measured() => Assert.Equal(
        TimeSpan.FromSeconds(51), Progress.Check(Period, Steps(Steady, [60, 9]), TimeSpan.FromSeconds(70)));

    [Theory]
    [InlineData(10, 3, true)]
    [InlineData(11, 3, false)]
    [InlineData(10, 4, false)]
    public void The_work_has_gone_on_when_each_worker_has_had_its_turn(int since, int workers, bool expected)
    {
        var steps = Steps([.. Enumerable.Range(0, 70)], Steady);

        Assert.Equal(expected, Progress.HasGoneOn(steps, TimeSpan.FromSeconds(since), workers));
    }

    [Fact]
    public void Progress_is_due_while_a_majority_of_the_voters_is_healthy()
    {
        Assert.True(IsDue(3, (FaultKind.FullDisk, 1)));
        Assert.True(IsDue(3, (FaultKind.FullDisk, 1), (FaultKind.Kill, Observer)));
        Assert.True(IsDue(3, (FaultKind.Pause, 1), (FaultKind.Handover, 2)));
        Assert.True(IsDue(5, (FaultKind.CutLog, 1), (FaultKind.Kill, 2)));
        Assert.False(IsDue(3, (FaultKind.CutLog, 1), (FaultKind.Kill, 2)));
        Assert.False(IsDue(3, (FaultKind.KillOfAll, Observer)));

        static bool IsDue(int voters, params (FaultKind Kind, int Victim)[] faults) => Progress.IsDue(
            [.. faults.Select(each => new Fault(each.Kind, each.Victim, Partner: 3, Leader: 3))], voters, Observer);
    }

    private static ILookup<Work, TimeSpan> Steps(int[] ofJob, int[] ofLock) =>
        ofJob.Select(time => (Work: Work.Job, Time: time)).Concat(ofLock.Select(time => (Work: Work.Lock, Time: time)))
            .ToLookup(step => step.Work, step => TimeSpan.FromSeconds(step.Time));
}

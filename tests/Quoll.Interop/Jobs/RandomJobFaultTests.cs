using Quoll.Client;
using Quoll.Interop.Clients;
using Quoll.Interop.Ensembles;
using Quoll.Interop.Ensembles.RandomFaults;
using Quoll.Interop.Servers;

namespace Quoll.Interop.Jobs;

/// <summary>
/// Three processes share a job that is due every second, three others one that is due every minute, and three more one
/// that an operator pauses and starts. Each round hits the copies that lead and the servers, and repairs them only
/// after the jobs have had to continue.
/// </summary>
[Trait("server", "Quoll")]
[Trait("runs", "nightly")]
public sealed class RandomJobFaultTests
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan Minute = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan Session = TimeSpan.FromSeconds(4);

    /// <summary>An election (3 s), an old lease (2 s), the session (4 s), a tick (1 s) and a reconnect (2 s).</summary>
    private static readonly TimeSpan Takeover = TimeSpan.FromSeconds(12);

    /// <summary>A round checks the jobs for this long before its repair, and again after it.</summary>
    private static readonly TimeSpan Checked = TimeSpan.FromSeconds(4);

    /// <summary>A longer time without a confirmed write means that the servers, or the machine, have stalled.</summary>
    private static readonly TimeSpan Stall = TimeSpan.FromMilliseconds(500);

    private readonly int _seed = RandomFaultTests.Number("SEED", 1);
    private readonly Disturbances _disturbances = new();
    private readonly List<string> _rounds = [];

    private enum CopyFault
    {
        None,
        KillLeader,
        FreezeLeader,
        KillTwo,
    }

    private enum ServerFault
    {
        None,
        KillLeader,
        FreezeLeader,
        KillMajority,
    }

    [Fact]
    public async Task No_time_starts_twice_and_each_healthy_time_starts()
    {
        await using var ensemble = await EnsembleRun.StartAsync(EnsemblePlan.Failover(3));
        using var seconds = StartJob(ensemble, "second", "@every_second");
        using var minutes = StartJob(ensemble, "minute", "@every_minute");
        using var controlled = StartJob(ensemble, "third-second", "*/3 * * * * *");
        SharedJob[] jobs = [seconds, minutes, controlled];
        await Task.WhenAll(jobs.Select(job => job.UntilCandidatesAsync(3)));
        await seconds.UntilStartedByAsync((await seconds.UntilCandidatesAsync(3))[0]);

        var (begin, random) = (DateTime.UtcNow, new Random(_seed));
        var until = begin.AddSeconds(RandomFaultTests.Number("SECONDS", 120));
        using var stop = new CancellationTokenSource();
        var commands = new JobOperator(controlled, new Random(_seed));
        var witness = Task.WhenAll(
            WitnessAsync(ensemble.Addresses, stop.Token),
            commands.RunAsync($"{ensemble.Addresses}/third-second", stop.Token));
        try
        {
            var faults = Shuffled<CopyFault>(random).Zip(Shuffled<ServerFault>(random));
            foreach (var (ofCopies, ofServers) in faults.TakeWhile(_ => DateTime.UtcNow < until))
                await ensemble.ExplainAsync(() => RunRoundAsync(ensemble, jobs, ofCopies, ofServers));
        }
        finally
        {
            await stop.CancelAsync();
            await witness;
            await File.WriteAllLinesAsync(Path.Combine(RandomFaultTests.Logs, "jobs.txt"), _rounds);
        }

        var end = DateTime.UtcNow - Second;
        _disturbances.Add(end, DateTime.MaxValue);
        var summary = $"seed {_seed}: {_rounds.Count} rounds; each second: {Check(seconds, Second, begin, end)}; "
            + $"each minute: {Check(minutes, Minute, begin, end)}; under control: {controlled.Starts.Count} started, "
            + $"{commands.Pauses} pauses, {commands.Requests} requests taken";
        controlled.AssertEachTimeOnce();
        Assert.True(commands is { Pauses: > 0, Requests: > 0 }, summary);
        await File.AppendAllLinesAsync(Path.Combine(RandomFaultTests.Logs, "jobs.txt"), [summary]);
        TestContext.Current.TestOutputHelper!.WriteLine(summary);
    }

    [Fact]
    public async Task A_run_that_is_shorter_than_the_stop_time_survives_a_rolling_deployment()
    {
        await using var scene = await CronScene.WithOwedRunAsync();
        var copies = new Queue<ClientProgram>([Deploy()]);
        try
        {
            await copies.Peek().ExpectAsync("begun");
            copies.Enqueue(Deploy());
            await CronScene.UntilLoggedAsync(copies.Last(), "Connected");
            var printed = new List<string>();
            for (var host = 0; host < 2; host++)
            {
                using var old = copies.Dequeue();
                printed.AddRange(await CronScene.StopAsync(old));
                copies.Enqueue(Deploy());
            }

            Assert.Equal(["begun", "done"], printed.Where(line => line is "begun" or "done"));
            Assert.Equal(1, (int?)(await scene.UntilOutcomeAsync("succeeded"))["attempt"]);
        }
        finally
        {
            copies.ToList().ForEach(copy => copy.Dispose());
        }

        ClientProgram Deploy() =>
            scene.Start("echo begun; sleep 20; echo done", "--stop-timeout", "1m", "--attempts", "2");
    }

    private static SharedJob StartJob(EnsembleRun ensemble, string period, string schedule)
    {
        var folder = Directory.CreateDirectory(Path.Combine(RandomFaultTests.Logs, $"job-each-{period}"));
        Array.ForEach(folder.GetFiles(), file => file.Delete());
        var job = new SharedJob($"{ensemble.Addresses}/{period}", schedule, Session, folder.FullName);
        Array.ForEach(["shell-1", SharedJob.DotNet, "shell-2"], job.Start);
        return job;
    }

    // Each kind occurs once before any occurs again.
    private static IEnumerable<T> Shuffled<T>(Random random)
        where T : struct, Enum
    {
        while (true)
        {
            var kinds = Enum.GetValues<T>();
            random.Shuffle(kinds);
            foreach (var kind in kinds)
                yield return kind;
        }
    }

    private async Task RunRoundAsync(EnsembleRun ensemble, SharedJob[] jobs, CopyFault ofCopies, ServerFault ofServers)
    {
        // A full minute that would fall into this round's healthy part is made to fall into its takeover.
        var untilMinute = Minute - TimeSpan.FromTicks(DateTime.UtcNow.Ticks % Minute.Ticks) - (2 * Second);
        if (untilMinute > Takeover - Checked && untilMinute < Takeover + (2 * Checked))
            await Task.Delay(untilMinute);

        var queues = await Task.WhenAll(jobs.Select(job => job.UntilCandidatesAsync(3)));
        var leader = await ensemble.LeaderAsync();
        var begin = DateTime.UtcNow;
        _rounds.Add($"{begin:O} copies: {ofCopies} ({string.Join(", ", queues.Select(queue => queue[0]))} lead), "
            + $"servers: {ofServers}");
        var repairs = jobs.Zip(queues, (job, queue) => Hit(job, queue, ofCopies)).ToList();
        repairs.Add(await HitAsync(ensemble, leader, ofServers));
        if (ofCopies != CopyFault.None || ofServers != ServerFault.None)
            _disturbances.Add(begin, DateTime.UtcNow + Takeover);

        // A repair is no disturbance: a copy or a server that returns must cost no run.
        await Task.Delay(Takeover + Checked);
        repairs.ForEach(repair => repair());
        await ensemble.AgreeAsync();
        await Task.Delay(Checked);
    }

    // Returns the repair.
    private static Action Hit(SharedJob job, string[] queue, CopyFault fault)
    {
        if (fault == CopyFault.FreezeLeader)
        {
            job[queue[0]].Suspend();
            return job[queue[0]].Resume;
        }

        var killed = queue[..(fault == CopyFault.KillTwo ? 2 : fault == CopyFault.KillLeader ? 1 : 0)];
        Array.ForEach(killed, name => job[name].Kill());
        return () => Array.ForEach(killed, job.Start);
    }

    // Returns the repair, once a majority of the servers runs.
    private static async Task<Action> HitAsync(EnsembleRun ensemble, ServerProcess leader, ServerFault fault)
    {
        switch (fault)
        {
            case ServerFault.KillLeader:
                leader.Kill();
                return leader.Begin;
            case ServerFault.FreezeLeader:
                leader.Suspend();
                return leader.Resume;
            case ServerFault.KillMajority:
                var follower = ensemble.Servers.First(server => server != leader);
                leader.Kill();
                follower.Kill();
                await Task.Delay(Session + Second);
                follower.Begin();
                await ensemble.AgreeAsync();
                return leader.Begin;
            default:
                return () => { };
        }
    }

    private async Task WitnessAsync(string servers, CancellationToken stop)
    {
        await using var client = new ZooKeeperClient(
            new ZooKeeperClientOptions { ConnectionString = servers, SessionTimeout = Session });
        var confirmed = DateTime.UtcNow;
        while (!stop.IsCancellationRequested)
        {
            await Task.Delay(Stall / 5, CancellationToken.None);
            try
            {
                await client.SetAsync("/", "witness", cancellationToken: CancellationToken.None);
            }
            catch (ZooKeeperException)
            {
                // The stall lasts until a write is confirmed.
                continue;
            }

            var now = DateTime.UtcNow;
            if (now - confirmed > Stall)
                _disturbances.Add(confirmed, now);
            confirmed = now;
        }
    }

    private string Check(SharedJob job, TimeSpan period, DateTime begin, DateTime end)
    {
        job.AssertEachTimeOnce();
        var times = Disturbances.Times(begin, end, period).ToList();
        var required = times.FindAll(due => _disturbances.Requires(due, period));
        var starts = job.Starts.IntersectBy(times, start => start.Due).ToList();
        var missing = required.Except(starts.Select(start => start.Due)).Select(due => $"{due:T}").ToList();
        var counts = $"{times.Count} times, {required.Count} required, {starts.Count} started "
            + $"({starts.Count(start => start.Copy == SharedJob.DotNet)} in .NET), none twice";
        var story = $"{counts}\nseed {_seed}; the logs are in {RandomFaultTests.Logs}\n{string.Join('\n', _rounds)}";

        Assert.True(missing.Count == 0, $"not started: {string.Join(", ", missing)}\n{story}");
        Assert.True(required.Count >= times.Count / 5, $"stalls have excused too many times\n{story}");
        return counts;
    }
}

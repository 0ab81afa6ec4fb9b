using System.Globalization;
using Quoll.Cli.Platform;
using Quoll.Client;
using Quoll.Jobs;
using Quoll.Recipes;
using Quoll.Recipes.Requests;

namespace Quoll.Cli;

/// <summary>One copy of a scheduled job whose work is a program.</summary>
internal sealed class CronCopy
{
    private readonly string[] _command;
    private readonly Invocation _invocation;
    private readonly JobPlan _plan;
    private readonly CronLog _log;

    /// <exception cref="UsageException">The program is missing, or cannot be executed.</exception>
    public CronCopy(string[] command, Invocation invocation, JobPlan plan)
    {
        // As the leader, such a copy would use up the attempt that another host could have made.
        if (ProgramSearch.WhyNotRunnable(command[0]) is { } why)
            throw new UsageException($"{command[0]}: {why}");
        (_command, _invocation, _plan, _log) = (command, invocation, plan, new CronLog(invocation.Console));
    }

    /// <summary>Without <c>--time-zone</c>, the schedule is in UTC, but crond would use the host's zone.</summary>
    public required bool HasZone { get; init; }

    /// <summary>Runs until the command is stopped, or a server rejects the client's credentials.</summary>
    public async Task RunAsync(ZooKeeperClient client)
    {
        using var protection = EndSignals.OfProcess.ProtectJob(_log.Note);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(_invocation.Stop);
        var running = CheckAndRunAsync(client, stop.Token);
        var asked = _invocation.Shell.Settings.GivenTimeout(_invocation.Parsed);
        var reporting = _log.ReportConnectionAsync(client, asked, stop.Token);
        await Task.WhenAny(reporting, running);
        await stop.CancelAsync();
        try
        {
            await Task.WhenAll(reporting, running);
        }
        finally
        {
            await _log.FlushAsync();
        }
    }

    private static bool IsUtc(TimeZoneInfo zone) => zone.GetUtcOffset(DateTimeOffset.UtcNow) == TimeSpan.Zero
        && zone.GetUtcOffset(DateTimeOffset.UtcNow.AddMonths(6)) == TimeSpan.Zero;

    private async Task CheckAndRunAsync(ZooKeeperClient client, CancellationToken stop)
    {
        try
        {
            if (await client.RetryForever(stop).RunAsync(token => WhyNotRunAsync(client, token)) is { } refusal)
                throw new UsageException(refusal);
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            return;
        }

        await new JobRunner(client, _plan, WorkAsync, _log).RunAsync(stop);
    }

    private async ValueTask<string?> WhyNotRunAsync(ZooKeeperClient client, CancellationToken stop)
    {
        if (await RunCommands.WhyNotSharedAsync(_invocation, client, stop) is { } notShared)
            return notShared;
        if (HasZone || !_plan.Schedule.HasHourOrDay || IsUtc(TimeZoneInfo.Local))
            return null;

        // A job that runs in UTC already must go on, because nobody may be there when a supervisor restarts it.
        var stored = (await JobControl.ReadStatusAsync(client, _plan.Path, stop)).Record?.TimeZone;
        if (stored is not null && TimeZoneInfo.TryFindSystemTimeZoneById(stored, out var zone) && IsUtc(zone))
            return null;
        return "This host is not in UTC, so the schedule needs a time zone. On all hosts, pass "
            + $"--time-zone {stored ?? TimeZoneInfo.Local.Id} or --time-zone UTC.";
    }

    private async Task<JobResult> WorkAsync(JobRun run, LockHandle leadership, CancellationToken cancellation)
    {
        var due = run.Due.UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss'Z'", CultureInfo.InvariantCulture);
        await using var onStop = _invocation.Stop.Register(
            () => _log.Note($"Stopping. The current run has {_plan.StopTimeout.TotalSeconds} seconds to finish."));
        try
        {
            var (end, code) = await LockedJob.RunAsync(
                leadership, _command, _invocation.Shell, _log.Note, [new("QUOLL_DUE", due)], ProgramSession.Own,
                cancellation);
            return end == LockedJobEnd.ByItself ? JobResult.OfExitCode(code)
                : leadership.IsLost ? JobResult.LockLost
                : JobResult.Stopped;
        }
        catch (Exception e) when (e is UsageException or ShellException)
        {
            // If the run was cancelled, its own log line has another detail.
            if (cancellation.IsCancellationRequested)
                _log.Error(e.Message);
            return new JobResult(JobOutcome.Failed, e.Message);
        }
    }
}

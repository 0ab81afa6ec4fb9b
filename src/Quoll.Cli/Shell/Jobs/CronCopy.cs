using System.Globalization;
using Quoll.Cli.Platform;
using Quoll.Client;
using Quoll.Jobs;
using Quoll.Recipes;

namespace Quoll.Cli.Shell;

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

    /// <summary>For a schedule without a zone: crond would read it in the host's zone.</summary>
    public void WarnIfHostIsNotInUtc()
    {
        var (zone, now) = (TimeZoneInfo.Local, DateTimeOffset.UtcNow);
        if (zone.GetUtcOffset(now) != TimeSpan.Zero || zone.GetUtcOffset(now.AddMonths(6)) != TimeSpan.Zero)
            _log.Error($"The schedule is in UTC, but this host's time zone is {zone.Id}. To choose, pass --time-zone.");
    }

    /// <summary>Runs until the command is stopped, or a server rejects the client's credentials.</summary>
    public async Task RunAsync(ZooKeeperClient client)
    {
        using var protection = EndSignals.OfProcess.ProtectJob(_log.Note);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(_invocation.Stop);
        var running = new JobRunner(client, _plan, WorkAsync, _log).RunAsync(stop.Token);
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

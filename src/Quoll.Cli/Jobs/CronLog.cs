using Microsoft.Extensions.Logging;
using Quoll.Client;
using Quoll.Client.Session;
using Quoll.Jobs;
using Quoll.Protocol;

namespace Quoll.Cli;

/// <summary>
/// The log of <c>cron</c>. It goes to standard error, because standard output belongs to the job. No caller waits for
/// it, because a leader behind a stalled pipe would keep the job from all other instances.
/// </summary>
internal sealed class CronLog(ShellConsole console) : ILogger
{
    private static readonly TimeSpan OutageReportInterval = TimeSpan.FromMinutes(1);

    private LogQueue Queue => LazyInitializer.EnsureInitialized(ref field, () => new LogQueue(this));

    /// <inheritdoc cref="LogQueue.FlushAsync"/>
    public Task FlushAsync() => Queue.FlushAsync();

    public void Note(string text) => Write(console.Note, text);

    public void Error(string text) => Write(console.Error, text);

    public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Information;

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public void Log<TState>(
        LogLevel logLevel, EventId eventId, TState state, Exception? exception,
        Func<TState, Exception?, string> formatter)
    {
        var text = exception is null ? formatter(state, null) : $"{formatter(state, exception)}\n{exception}";
        Write(logLevel >= LogLevel.Warning ? console.Error : console.Note, text);
    }

    /// <summary>Logs each change of the connection until the stop, and the cause of an outage each minute.</summary>
    /// <param name="client">The job's client.</param>
    /// <param name="askedTimeout">The value of <c>--timeout</c>; null without that option.</param>
    /// <param name="stop">Ends the report.</param>
    /// <exception cref="NoAuthException">A server has rejected the credentials, so the client gave up.</exception>
    public async Task ReportConnectionAsync(ZooKeeperClient client, TimeSpan? askedTimeout, CancellationToken stop)
    {
        try
        {
            await foreach (var change in client.ObserveStateAsync(stop))
            {
                if (change.State == ConnectionState.Connected)
                    ReportConnected(change, client.Session?.Timeout, askedTimeout);
                else if (change.State == ConnectionState.Suspended)
                    Error($"Lost the connection to {change.Server}: {change.Reason}");
                else if (change.State == ConnectionState.Connecting)
                    await ReportOutageAsync(client, stop);
            }
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            return;
        }

        throw new NoAuthException(ErrorCode.AuthFailed, null, $"{client.State.Server}: {client.State.Reason}");
    }

    // Other schedulers call the limit of a run "timeout", so their users pass a long one here.
    private void ReportConnected(StateChange change, TimeSpan? granted, TimeSpan? asked)
    {
        Note($"Connected to {change.Server}.");
        if (granted < asked)
        {
            Error($"--timeout asks for a session timeout of {JobLogMessages.WithUnit(asked)}, but the server grants "
                + $"only {JobLogMessages.WithUnit(granted)}. For more, raise maxSessionTimeout on the servers. To "
                + "limit the time of a run, use --run-timeout.");
        }
    }

    // The cause matters, because a revoked key looks like an outage, but needs an operator.
    private async Task ReportOutageAsync(ZooKeeperClient client, CancellationToken stop)
    {
        var clock = client.Options.TimeProvider;
        long? reportedAt = null;
        while (true)
        {
            try
            {
                await client.GetSessionAsync(stop);
                return;
            }
            catch (ConnectionLossException e)
            {
                if (reportedAt is { } last && clock.GetElapsedTime(last) < OutageReportInterval)
                    continue;
                reportedAt = clock.GetTimestamp();
                Error($"Waiting for a server. {Errors.Explain(e, client)}");
            }
        }
    }

    // systemd's journal adds the time itself.
    private void Write(Action<string> write, string text)
    {
        var line = console.ErrorPrefix.Length > 0 ? text : $"{DateTimeOffset.UtcNow:u} {text}";
        Queue.Add(() => write(line));
    }
}

using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;

namespace Quoll.Tests.Docs.BadDays;

/// <summary>
/// Stands in for the functions that a page leaves to its reader, such as <c>WorkAsync</c> and <c>Use</c>. It is also
/// the program's log, to see whether their failures are reported.
/// </summary>
public sealed class ExampleWork(TimeProvider clock) : ILoggerFactory, ILogger
{
    private const string Failure = "The example's work has failed.";
    private readonly ConcurrentQueue<long> _failures = [];
    private readonly ConcurrentQueue<string?> _used = [];
    private readonly ConcurrentQueue<string> _log = [];
    private volatile TaskCompletionSource? _latest;
    private int _runs;
    private int _active;

    /// <summary>How many calls throw before the first one works.</summary>
    public int PlannedFailures { get; set; }

    /// <summary>The number of runs that have begun without a failure.</summary>
    public int Runs => Volatile.Read(ref _runs);

    public bool IsRunning => Volatile.Read(ref _active) > 0;

    public bool HasOverlapped { get; private set; }

    public bool HasUnloggedFailure =>
        !_failures.IsEmpty && !_log.Any(line => line.Contains(Failure, StringComparison.Ordinal));

    public IEnumerable<TimeSpan> PausesBetweenFailures => _failures.Zip(_failures.Skip(1), clock.GetElapsedTime);

    public string LogText => string.Join('\n', _log);

    /// <summary>Works until the token is cancelled, or until <see cref="Finish"/>.</summary>
    public async Task RunAsync(CancellationToken token)
    {
        FailIfPlanned();
        var finished = _latest = new TaskCompletionSource();
        if (Interlocked.Increment(ref _active) > 1)
            HasOverlapped = true;
        Interlocked.Increment(ref _runs);
        try
        {
            await finished.Task.WaitAsync(token);
        }
        finally
        {
            Interlocked.Decrement(ref _active);
        }
    }

    /// <summary>Lets the latest run return.</summary>
    public void Finish() => _latest!.SetResult();

    /// <summary>Receives a value that the example has observed.</summary>
    public void Use(string? value)
    {
        FailIfPlanned();
        _used.Enqueue(value);
    }

    public bool HasUsed(string value) => _used.Contains(value);

    ILogger ILoggerFactory.CreateLogger(string categoryName) => this;

    void ILoggerFactory.AddProvider(ILoggerProvider provider) => throw new NotSupportedException();

    void IDisposable.Dispose()
    {
    }

    IDisposable? ILogger.BeginScope<TState>(TState state) => null;

    bool ILogger.IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Warning;

    void ILogger.Log<TState>(
        LogLevel logLevel, EventId eventId, TState state, Exception? exception,
        Func<TState, Exception?, string> formatter)
    {
        if (logLevel >= LogLevel.Warning)
            _log.Enqueue($"{formatter(state, exception)} {exception?.Message}");
    }

    private void FailIfPlanned()
    {
        if (_failures.Count == PlannedFailures)
            return;
        _failures.Enqueue(clock.GetTimestamp());
        throw new IOException(Failure);
    }
}

using Microsoft.Extensions.Logging;
using Quoll.Client.Session;

namespace Quoll.Embedded;

/// <summary>
/// The application's logs behind one queue. The server logs on threads that must neither block nor fail, and an
/// application's logger may do both.
/// </summary>
internal sealed class QueuedLoggers(ILoggerFactory inner) : ILoggerFactory
{
    private readonly LogQueue _queue = new(inner.CreateLogger(EmbeddedLogMessages.Category));

    public ILogger CreateLogger(string categoryName) => new Logger(inner.CreateLogger(categoryName), _queue);

    public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException();

    /// <inheritdoc cref="LogQueue.FlushAsync"/>
    public Task FlushAsync() => _queue.FlushAsync();

    public void Dispose()
    {
        // The factory belongs to the application.
    }

    private sealed class Logger(ILogger log, LogQueue queue) : ILogger
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        // Without this question, debug lines that nobody wants would fill the queue.
        public bool IsEnabled(LogLevel logLevel)
        {
            try
            {
                return log.IsEnabled(logLevel);
            }
#pragma warning disable CA1031 // The queue tries the line, and counts it if the log still fails.
            catch (Exception)
#pragma warning restore CA1031
            {
                return true;
            }
        }

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception,
            Func<TState, Exception?, string> formatter)
        {
            if (IsEnabled(logLevel))
                queue.Add(() => log.Log(logLevel, eventId, state, exception, formatter));
        }
    }
}

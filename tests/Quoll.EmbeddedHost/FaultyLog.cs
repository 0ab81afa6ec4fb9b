using Microsoft.Extensions.Logging.Abstractions;

namespace Quoll.EmbeddedHost;

internal enum LogFault
{
    Throws,
    Hangs,
}

/// <summary>An application's log that fails for the lines of the server.</summary>
internal sealed class FaultyLog(LogFault fault) : ILoggerProvider, ILogger
{
    public ILogger CreateLogger(string categoryName) =>
        categoryName.StartsWith("Quoll.Server", StringComparison.Ordinal) ? this : NullLogger.Instance;

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => fault == LogFault.Hangs ? true : throw new IOException("no log");

    public void Log<TState>(
        LogLevel logLevel, EventId eventId, TState state, Exception? exception,
        Func<TState, Exception?, string> formatter)
    {
        if (fault == LogFault.Hangs)
            Thread.Sleep(Timeout.Infinite);
        throw new IOException("no log");
    }

    public void Dispose()
    {
        // It holds no resource.
    }
}

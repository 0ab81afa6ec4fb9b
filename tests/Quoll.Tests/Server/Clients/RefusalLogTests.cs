using Microsoft.Extensions.Logging;
using Quoll.Server.Clients;

namespace Quoll.Tests.Server.Clients;

/// <summary>Log lines for refused connections, and their limit.</summary>
public sealed class RefusalLogTests : ILogger
{
    private readonly List<string> _lines = [];

    [Theory]
    [InlineData(0x16030100, "it speaks TLS")]
    [InlineData(0x47455420, "it speaks HTTP")]
    [InlineData(3_000_000, "its request has 3000000 bytes, and jute.maxbuffer allows 1048575")]
    public void Invalid_requests_from_an_address_are_reported_once(int length, string expected)
    {
        var log = new RefusalLog(this);

        log.OnTooLong("10.0.0.1", length, 1_048_575);
        log.OnTooLong("10.0.0.1", length, 1_048_575);
        log.OnTooLong("10.0.0.2", length, 1_048_575);

        Assert.Equal(2, _lines.Count);
        Assert.Contains("10.0.0.1", _lines[0], StringComparison.Ordinal);
        Assert.Contains(expected, _lines[0], StringComparison.Ordinal);
        Assert.Contains("10.0.0.2", _lines[1], StringComparison.Ordinal);
    }

    IDisposable? ILogger.BeginScope<TState>(TState state) => null;

    bool ILogger.IsEnabled(LogLevel logLevel) => true;

    void ILogger.Log<TState>(
        LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
        _lines.Add(formatter(state, exception));
}

using Microsoft.Extensions.Logging;
using Quoll.Core;
using Quoll.Server;

namespace Quoll.Tests.Server;

public sealed class RepeatLimitTests
{
    [Fact]
    public void A_repeated_line_is_written_ten_times_a_minute_and_then_counted()
    {
        var (lines, now) = (new Lines(), 0L);
        var limit = new RepeatLimit(lines, () => new Instant(now));
        for (var i = 0; i < 25; i++)
            limit.ConnectionRefused($"10.0.0.1:{5000 + i}", "it has too many");
        limit.ConnectionRefused("10.0.0.2:5000", "it has too many");
        Assert.Equal(11, lines.Written.Count);

        now += 60_000;
        limit.ConnectionRefused("10.0.0.1:6000", "it has too many");

        Assert.Equal(
            "refused a connection from 10.0.0.1:6000: it has too many (15 similar messages suppressed)",
            lines.Written[^1]);
    }

    private sealed class Lines : ILogger
    {
        public List<string> Written { get; } = [];

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
            Written.Add(formatter(state, exception));
    }
}

using Microsoft.Extensions.Logging;
using Quoll.Core;
using Quoll.Server;
using Quoll.Server.Clients;
using Quoll.Server.Status;

namespace Quoll.Tests.Server.Clients;

/// <summary>Log lines for refused connections, and their limit.</summary>
public sealed class RefusalLogTests : ILogger
{
    private readonly List<string> _lines = [];
    private readonly ServerCounters _counters = new();
    private Instant _now;

    private ClosedConnections Closed =>
        field ??= new(_counters, new RepeatLimit(this, () => _now), new RefusalLog(this), 1_048_575);

    [Theory]
    [InlineData(0x16030100, "it speaks TLS")]
    [InlineData(0x47455420, "it speaks HTTP")]
    [InlineData(3_000_000, "its request has 3000000 bytes, and jute.maxbuffer allows 1048575")]
    public void Invalid_requests_from_an_address_are_reported_once(int length, string expected)
    {
        foreach (var address in (string[])["10.0.0.1", "10.0.0.1", "10.0.0.2"])
            Closed.Add(CloseReason.RequestTooLong, new Notice(NoticeKind.ConnectionClosed, 0, length, address));

        Assert.Equal(2, _lines.Count);
        Assert.Contains("10.0.0.1", _lines[0], StringComparison.Ordinal);
        Assert.Contains(expected, _lines[0], StringComparison.Ordinal);
        Assert.Contains("10.0.0.2", _lines[1], StringComparison.Ordinal);
    }

    [Fact]
    public void Ten_sessions_of_an_address_are_logged_and_all_are_counted()
    {
        for (var session = 1; session <= 500; session++)
            Closed.Add(CloseReason.UnknownOperation, new Notice(NoticeKind.ConnectionClosed, session, 77, "10.0.0.1"));
        Closed.Add(CloseReason.MalformedRequest, new Notice(NoticeKind.ConnectionClosed, 0xab, 0, "10.0.0.1"));

        Assert.Equal((11, 500), (_lines.Count, _counters.CountOf(CloseReason.UnknownOperation)));
        Assert.StartsWith("closed the connection of 10.0.0.1, session 0xab: ", _lines[^1], StringComparison.Ordinal);
    }

    [Fact]
    public void An_outage_with_thousands_of_clients_writes_ten_lines_a_minute_and_says_how_many_it_left_out()
    {
        for (var each = 0; each < 3_000; each++)
            Closed.Add(CloseReason.ReadOnly, new Notice(NoticeKind.ConnectionClosed, each % 16, 0, $"fd00::{each:x}"));
        _now += 60_000;
        Closed.Add(CloseReason.ReadOnly, "fd00::1");

        Assert.Equal(11, _lines.Count);
        Assert.EndsWith("(2990 similar messages suppressed)", _lines[^1], StringComparison.Ordinal);
    }

    [Fact]
    public void Each_reason_has_a_log_message_and_a_row_in_the_manual()
    {
        var page = File.ReadAllText(Repository.FullPath("docs/reference/log-messages.md"));
        var reasons = Enum.GetValues<CloseReason>();

        Array.ForEach(reasons, reason => Closed.Add(reason, "10.0.0.1", $"{reason}"));

        Assert.Equal(reasons.Length, _lines.Count);
        Repository.AssertNone(reasons
            .Select(reason => System.Text.Json.JsonNamingPolicy.SnakeCaseLower.ConvertName($"{reason}"))
            .Where(label => !page.Contains($"`{label}`", StringComparison.Ordinal)));
    }

    IDisposable? ILogger.BeginScope<TState>(TState state) => null;

    bool ILogger.IsEnabled(LogLevel logLevel) => true;

    void ILogger.Log<TState>(
        LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
        _lines.Add(formatter(state, exception));
}

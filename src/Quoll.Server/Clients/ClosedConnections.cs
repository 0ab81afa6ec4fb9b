using Microsoft.Extensions.Logging;
using Quoll.Core;
using Quoll.Server.Status;

namespace Quoll.Server.Clients;

/// <summary>Counts and logs the end of each client's connection. Any thread may call it.</summary>
/// <param name="counters">The server's counters.</param>
/// <param name="logger">The server's log, behind its <see cref="RepeatLimit"/>.</param>
/// <param name="refusals">The log of refused connections and requests.</param>
/// <param name="maxFrame">The value of <c>jute.maxbuffer</c>.</param>
internal sealed class ClosedConnections(ServerCounters counters, ILogger logger, RefusalLog refusals, int maxFrame)
{
    /// <summary>The peer has reported the end of a connection.</summary>
    public void Add(CloseReason reason, in Notice notice) =>
        Add(reason, notice.Text!, notice.Id, CloseMessage.Of(reason, notice.Value, "", maxFrame));

    /// <summary>The caller ends a connection that the peer has not seen.</summary>
    public void Add(CloseReason reason, string address, string detail = "") =>
        Add(reason, address, 0, CloseMessage.Of(reason, 0, detail, maxFrame));

    private void Add(CloseReason reason, string address, long session, CloseMessage message)
    {
        counters.AddClosed(reason);
        if (message.IsRefusal)
            refusals.OnRefused(address, message.Text);
        else if (reason is CloseReason.RequestTooLong or CloseReason.NoMemoryForRequest)
            refusals.OnRequestRefused(address, reason, Line());
        else if (logger.IsEnabled(message.Level))
            Line().WriteTo(logger);

        LogLine Line()
        {
            var client = session == 0 ? address : $"{address}, session 0x{session:x}";

            // Most reasons below a warning affect all clients at once, so their limit is for all addresses together.
            var about = reason == CloseReason.UnknownSession ? client
                : message.Level == LogLevel.Warning ? address
                : "";
            return new LogLine(message.Id, message.Level, $"closed the connection of {client}: {message.Text}")
            {
                Subject = new RepeatLimit.Group(about, $"{reason}"),
            };
        }
    }
}

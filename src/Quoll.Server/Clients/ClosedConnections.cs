using Quoll.Core;
using Quoll.Server.Status;

namespace Quoll.Server.Clients;

/// <summary>Counts and logs the end of each client's connection. Any thread may call it.</summary>
internal sealed class ClosedConnections(ServerCounters counters, RefusalLog log, int maxFrame)
{
    /// <summary>The peer has reported the end of a connection.</summary>
    public void Add(CloseReason reason, in Notice notice)
    {
        counters.AddClosed(reason);
        log.OnClosed(notice.Text!, notice.Id, reason, CloseMessage.Of(reason, notice.Value, "", maxFrame));
    }

    /// <summary>The caller ends a connection that the peer has not seen.</summary>
    public void Add(CloseReason reason, string address, string detail = "")
    {
        counters.AddClosed(reason);
        log.OnClosed(address, 0, reason, CloseMessage.Of(reason, 0, detail, maxFrame));
    }
}

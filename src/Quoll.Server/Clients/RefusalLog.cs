using Microsoft.Extensions.Logging;
using Quoll.Core;
using Quoll.Core.Requests;
using Quoll.Server.Audit;
using Quoll.Server.Loop;
using Quoll.Server.Ports;

namespace Quoll.Server.Clients;

/// <summary>Logs refused and closed connections with the reason, and limits the repeats of each address.</summary>
internal sealed class RefusalLog(ILogger logger)
{
    private const int Interval = 60_000;
    private const int MaxKept = 1_000;
    private const int MaxFailedLogins = 10;
    private const int MaxSessions = 10;
    private readonly Dictionary<(string? Address, string Reason), (Instant Since, int Count)> _logged = [];

    /// <summary>Null if the server writes no audit log. It receives every refusal.</summary>
    public AuditLog? Audit { get; set; }

    /// <summary>Clients that share an address differ by their sessions, so several of those are logged.</summary>
    public void OnClosed(string address, long session, CloseReason reason, CloseMessage message)
    {
        var (id, level, text) = message;
        var max = session == 0 ? 1 : MaxSessions;
        if (message.IsRefusal)
        {
            OnRefused(address, text);
        }
        else if (logger.IsEnabled(level) && (level == LogLevel.Debug || IsNews(address, $"{reason}", max)))
        {
            var client = session == 0 ? address : $"{address}, session 0x{session:x}";
            new LogLine(id, level, $"closed the connection of {client}: {text}").WriteTo(logger);
        }
    }

    public void OnRefused(string address, string reason)
    {
        Audit?.OnRefused(address, reason);
        if (IsNews(address, reason))
            logger.ConnectionRefused(address, reason);
    }

    /// <summary>Passes records to the audit log, and logs the first failed logins of each address and minute.</summary>
    public void Take(List<AuditRecord> records)
    {
        foreach (var record in records)
        {
            if (record.Login is { } login && IsNews(record.Address, nameof(LoginFault), MaxFailedLogins))
            {
                var user = login.User is null ? "" : $", as {Printable(login.User)},";
                logger.LoginFailed(record.Address, record.SessionId, user, Printable(login.Scheme), login.Why);
            }
        }

        Audit?.Take(records);
    }

    /// <summary>The server refuses all new clients. Logs this once a minute for all addresses together.</summary>
    public void OnDescriptorsShort(long max)
    {
        if (IsNews(null, nameof(OnDescriptorsShort)))
            logger.DescriptorsShort(max, AcceptedConnections.ReserveOf(max));
    }

    /// <summary>A port cannot accept connections. Logs this once a minute for each port and reason.</summary>
    public void OnAcceptFailed(Port port, string reason)
    {
        if (IsNews(port.ToString(), reason))
            logger.AcceptFailed(port.ToString(), reason);
    }

    private static string Printable(string text) => string.Concat(text.Select(letter => char.IsControl(letter) ? '?' : letter));

    private bool IsNews(string? address, string reason, int max = 1)
    {
        lock (_logged)
        {
            if (!_logged.TryGetValue((address, reason), out var last) || PeerLoop.Now - last.Since >= Interval)
                last = (PeerLoop.Now, 0);
            if (last.Count == max)
                return false;
            if (_logged.Count >= MaxKept)
                _logged.Clear();
            _logged[(address, reason)] = (last.Since, last.Count + 1);
            return true;
        }
    }
}

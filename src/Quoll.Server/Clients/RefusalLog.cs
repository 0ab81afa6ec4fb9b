using Microsoft.Extensions.Logging;
using Quoll.Core;
using Quoll.Core.Requests;
using Quoll.Server.Audit;
using Quoll.Server.Loop;
using Quoll.Server.Ports;

namespace Quoll.Server.Clients;

/// <summary>Logs refused and closed connections with the reason, at most once a minute for each address and reason.</summary>
internal sealed class RefusalLog(ILogger logger)
{
    private const int Interval = 60_000;
    private const int MaxKept = 1_000;
    private const int MaxFailedLogins = 10;
    private readonly Dictionary<(string? Address, string Reason), (Instant Since, int Count)> _logged = [];

    /// <summary>Null if the server writes no audit log. It receives every refusal.</summary>
    public AuditLog? Audit { get; set; }

    public void OnRequestRefused(string address, CloseReason reason, LogLine line)
    {
        if (IsNews(address, $"{reason}"))
            line.WriteTo(logger);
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

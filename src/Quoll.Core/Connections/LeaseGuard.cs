using Quoll.Core.Requests;
using Quoll.Core.Zab;

namespace Quoll.Core.Connections;

/// <summary>
/// Holds all requests while the server's lease is not valid. If that lasts, it closes each connection while its client
/// still has most of its session's timeout to find another server.
/// </summary>
/// <param name="lease">The server's lease.</param>
/// <param name="context">The clients, and the notices.</param>
/// <param name="disconnect">Closes a connection.</param>
internal sealed class LeaseGuard(Lease lease, ClientContext context, Action<Client> disconnect)
{
    /// <summary>A shorter hold closes no connection, and is not logged: it ends with the next answer to a ping.</summary>
    private const int MinHoldMs = 200;

    private const int MaxHoldMs = 3_000;

    /// <summary>Clients give up a silent server after two thirds of their timeout. The hold must be less than the rest.</summary>
    private const int HoldsInTimeout = 4;

    private const int LookEveryMs = 50;

    private Instant? _holdsSince;
    private Instant _nextLook;
    private bool _isLogged;

    public Lease Lease => lease;

    public void Advance(Instant now)
    {
        if (lease.IsValid(now))
        {
            EndHold();
            return;
        }

        // A process that stood still gets the whole time to renew its lease.
        var held = now - (_holdsSince ??= now);
        if (held < MinHoldMs || now < _nextLook)
            return;
        _nextLook = now + LookEveryMs;
        if (!_isLogged)
            context.Outbox.Notices.Add(new Notice(NoticeKind.LeaseEnded, 0, lease.Duration));
        _isLogged = true;
        foreach (var client in context.Clients.All)
        {
            if (held >= Math.Min(client.SessionTimeout / HoldsInTimeout, MaxHoldMs))
                disconnect(client);
        }
    }

    private void EndHold()
    {
        if (_isLogged)
            context.Outbox.Notices.Add(new Notice(NoticeKind.LeaseRenewed, 0, 0));
        (_holdsSince, _isLogged) = (null, false);
    }
}

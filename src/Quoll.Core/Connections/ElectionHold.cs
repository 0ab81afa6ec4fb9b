using Quoll.Core.Requests;
using Quoll.Core.Zab;

namespace Quoll.Core.Connections;

internal enum HoldState
{
    /// <summary>No role has ended, or the connections have outlived its end.</summary>
    None,

    /// <summary>The server has no leader. It reads nothing, and keeps all replies and events back.</summary>
    Waiting,

    /// <summary>A newer epoch has begun, and the server applies what is left of earlier ones.</summary>
    CatchingUp,

    /// <summary>The connections are closed. The next role gets another <see cref="ClientService"/>.</summary>
    Ended,
}

/// <summary>
/// Lets connections outlive an election. When a role ends, the server applies transactions that may never be committed,
/// and keeps their replies back. If its history is only extended until it serves again, they were committed. In any
/// doubt it closes the connections, and sends nothing again.
/// </summary>
internal sealed class ElectionHold(ClientService service, RequestThrottle throttle, ClientContext context)
{
    private readonly ClientLane _lane = context.Outbox.Clients;

    public HoldState State { get; private set; }

    /// <summary>The term in which the server serves, or has served last.</summary>
    public Term Term { get; private set; }

    public bool IsHolding => State is HoldState.Waiting or HoldState.CatchingUp;

    private IEnumerable<Client> Open => context.Clients.All.Where(client => client.State == ClientState.Open);

    public bool HasLease(Instant now) => !IsHolding && Term.Lease?.IsValid(now) != false;

    /// <summary>A role has ended, whether or not it had begun to serve.</summary>
    public void OnRoleEnded(bool keepsConnections, Instant now)
    {
        if (IsHolding)
            State = HoldState.Waiting;
        else if (!keepsConnections || State == HoldState.Ended)
            End();
        else if (Term.MovesLoggedSince is null)
            GiveUp(Fallback.MovesNotLogged);
        else
            Begin(now);
    }

    /// <summary>The reason why the connections cannot go on in this term; null if they can.</summary>
    public Fallback? ObjectionTo(Term next)
    {
        if (next.Epoch <= Term.Epoch)
            return Fallback.SameEpoch;
        if (Term.Features is not null && next.Features is null)
            return Fallback.ExtensionsEnded;
        return next.MovesLoggedSince <= Term.Epoch + 1 ? null : Fallback.MovesNotLogged;
    }

    public void OnServing(Term term)
    {
        Invariant.Holds(State == HoldState.None || (State == HoldState.Waiting && ObjectionTo(term) is null));
        Term = term;
        if (State == HoldState.Waiting)
            State = HoldState.CatchingUp;
        OnApplied();
    }

    /// <summary>The server has applied transactions.</summary>
    public void OnApplied()
    {
        if (_lane.Withheld is { Overflowed: { Count: > 0 } overflowed })
        {
            Close([.. overflowed], Fallback.BufferFull);
            overflowed.Clear();
        }

        if (State == HoldState.CatchingUp && !service.Pipeline.HasMore)
            Resume();
    }

    /// <summary>Closes connections without what was kept back for them.</summary>
    public void Close(IEnumerable<Client> clients, Fallback why)
    {
        var count = Abandon(clients);
        if (count == 0 || !service.Pipeline.IsSuspended)
            return;
        _lane.Stats.Fallbacks[(int)why] += count;
        context.Outbox.Notices.Add(new Notice(NoticeKind.ConnectionsNotKept, 0, count) { Fallback = why });
    }

    public void GiveUp(Fallback why)
    {
        service.Pipeline.Suspend();
        Close(context.Clients.All, why);
        End();
    }

    /// <summary>Closes all connections for good.</summary>
    public void End()
    {
        service.Pipeline.Suspend();
        Abandon(context.Clients.All);
        throttle.DropClosed();
        if (IsHolding)
            _lane.Release();
        State = HoldState.Ended;
    }

    private void Begin(Instant now)
    {
        State = HoldState.Waiting;
        service.Pipeline.Suspend();

        // As the next leader, this server would take a replaced connection's timeout for that of the session.
        Abandon(context.Clients.All.Where(
            client => client.State == ClientState.CreatingSession || client.HasSessionMoved));
        _lane.Withhold();

        // The next leader starts no timeout before this server's lease has ended.
        if (Term.Lease is not { Confirmed: { } confirmed } lease)
            return;
        var end = confirmed + lease.Duration;
        foreach (var client in Open)
            client.Session!.ActiveAt = now < end ? now : end;
    }

    private void Resume()
    {
        State = HoldState.None;
        _lane.Release();
        throttle.DropClosed();
        Client[] kept = [.. Open];
        service.Pipeline.Resume(kept);
        _lane.Stats.KeptInElections += kept.Length;
        if (kept.Length > 0)
            context.Outbox.Notices.Add(new Notice(NoticeKind.ConnectionsKept, 0, kept.Length));
    }

    // Returns the number of connections that were open.
    private int Abandon(IEnumerable<Client> clients)
    {
        var count = 0;
        foreach (var client in clients)
        {
            count += client.State == ClientState.Open ? 1 : 0;
            _lane.Discard(client);
            service.Disconnect(client);
        }

        return count;
    }
}

using Quoll.Core.Connections;
using Quoll.Core.Zab;
using Quoll.Protocol;

namespace Quoll.Core.Forwarding;

/// <summary>
/// A run without other voters is undone later if it has no write. That must not happen once a client could see that an
/// ephemeral znode is gone, because the client may then hold its lock. Reads are not logged, so the server first logs a
/// mark: a transaction that changes nothing, but counts as a write. Such a run is undone only if the other voters turn
/// out to have gone on without it.
/// </summary>
/// <param name="service">The clients and their data.</param>
/// <param name="route">Proposes the mark.</param>
/// <param name="after">The last transaction before the run.</param>
internal sealed class LoneRunMark(ClientService service, LeaderRoute route, Zxid after)
{
    private State _state = service.Database.LastEphemeralsEnded > after ? State.Deleted : State.NothingDeleted;

    private enum State
    {
        NothingDeleted,
        Deleted,
        Proposed,
        Saved,
    }

    /// <summary>True while new connections must wait, because the mark is needed and is not on disk yet.</summary>
    public bool IsAwaited => _state != State.NothingDeleted && service.Database.LastWrite <= after;

    /// <summary>Called before a session's end is proposed, so that the mark is on disk before its events.</summary>
    public void BeforeClose(long session)
    {
        if (_state == State.NothingDeleted && service.Database.Tree.Owned.CountOf(session) > 0)
            _state = State.Deleted;
        ProposeIfDue();
    }

    /// <summary>Proposes the mark if a client of this server or of a learner could see a deletion.</summary>
    public void ProposeIfDue()
    {
        if (_state != State.Deleted || !IsAwaited || route.Leader?.Ended is not null)
            return;
        if (service.Context.Clients.Count == 0 && !HasActiveLearner(route.Leader))
            return;
        _state = State.Proposed;
        route.Refuse(ErrorCode.SessionMoved, session: 0, ReservedXid.Move);
    }

    /// <summary>A snapshot does not show the mark, so the record of the history must have it before the next.</summary>
    public void OnApplied(IProposer leader)
    {
        if (_state != State.Proposed || IsAwaited || !service.State.Serves)
            return;
        _state = State.Saved;
        leader.SaveCommitMark(service.Database.LastWrite);
    }

    private static bool HasActiveLearner(Leader? leader) =>
        leader is not null && leader.Learners.Exists(learner => learner.State == HandlerState.Active);
}

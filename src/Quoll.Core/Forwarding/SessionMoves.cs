using Quoll.Core.Clients;
using Quoll.Core.Connections;
using Quoll.Core.Zab;
using Quoll.Protocol;

namespace Quoll.Core.Forwarding;

/// <summary>
/// On a leader: resumes sessions. If connections outlive elections, the leader logs each resumption as a move, and
/// answers directly after its commit. So a server that still has an older connection of the session learns of the move
/// from any later leader, and does not send that connection's changes again. A leader with leases also logs a longer
/// timeout before it grants it, so that its successors honour that.
/// </summary>
internal sealed class SessionMoves(ClientService service, LeaderRoute route, IProposer leader)
{
    private int _waitingAnswers;

    private bool LogsMoves => leader.Term.MovesLoggedSince is not null;

    /// <summary>Resumes a session for a client of this server. False if the caller can answer at once.</summary>
    public bool TryResume(Client client, long id, int timeout)
    {
        if (!AwaitsCommit(id, timeout) || Move(id, timeout, Session.Here) is not { } session)
            return false;
        var move = session.MovedAt;
        route.Syncs!.AddAfterCommit(Awaited(session), () =>
        {
            if (session.MovedAt != move || session.Owner != Session.Here)
                service.Disconnect(client, CloseReason.SessionMoved);
            else
                service.OnRevalidated(client, id, timeout, session.Closing ? null : move);
        });
        return true;
    }

    /// <summary>Resumes a session for a learner, which gets the answers about one session in order.</summary>
    /// <param name="learner">The learner.</param>
    /// <param name="id">The session.</param>
    /// <param name="timeout">Its new timeout.</param>
    /// <param name="answer">Sends the answer to the learner.</param>
    public void Resume(LearnerHandler learner, long id, int timeout, Action<RevalidationAnswer> answer)
    {
        var waits = AwaitsCommit(id, timeout) || _waitingAnswers > 0;
        var session = Move(id, timeout, learner);
        _waitingAnswers++;
        if (waits)
            route.Syncs!.AddOfLearnerAfterCommit(Awaited(session), Answer);
        else
            Answer();

        void Answer()
        {
            _waitingAnswers--;
            var lives = session is { Closing: false };
            if (lives)
                service.Expiry.TouchAt(learner, session!);
            answer(new RevalidationAnswer(id, lives, IsSuperseded: lives && session!.Owner != learner));
        }
    }

    private bool AwaitsCommit(long id, int timeout) => LogsMoves || (leader.Term.Lease is not null
        && service.Sessions.Shared.Find(id) is { } session && IsNew(session, timeout));

    private Zxid Awaited(Session? session) => LogsMoves && session is not null ? session.MovedAt : route.Newest;

    // With slow disks, a client gives up before its move is committed. If each attempt logged another, none would ever
    // be answered. A follower of Apache's needs its answers in order for its observers, and so gets a new move.
    private bool SharesMove(Session session, int timeout, object owner) => session.MovedAt > leader.Proposals.Committed
        && FitsMove(session, timeout) && owner is not LearnerHandler { IsQuoll: false };

    // Servers with other limits grant other timeouts. A longer one must be in the log. A shorter one needs a new move,
    // which ends the connections that were granted more.
    private bool FitsMove(Session session, int timeout) =>
        timeout == session.Timeout || (timeout > session.Timeout && timeout <= LoggedTimeout(session));

    private bool IsNew(Session session, int timeout) => timeout != session.Timeout || timeout > LoggedTimeout(session);

    private int LoggedTimeout(Session session) =>
        service.Database.Sessions.GetValueOrDefault(session.Id, session.Timeout);

    // Returns null if the session has ended.
    private Session? Move(long id, int timeout, object owner)
    {
        if (service.Sessions.Shared.Find(id) is not { Closing: false } session)
            return null;

        // Ending the old connection proposes the changes that it still holds.
        if (session.Client is { } old)
            service.DisconnectReplaced(old);
        session.LongestTimeout = Math.Max(session.LongestTimeout, timeout);
        var sharesMove = SharesMove(session, timeout, owner);
        if (!sharesMove && leader.Term.Lease is not null && timeout > LoggedTimeout(session))
            route.LogTimeout(session);
        (session.Owner, session.Timeout) = (owner, timeout);
        service.Sessions.Shared.TouchWithLongestTimeout(session);
        if (!sharesMove && LogsMoves)
        {
            route.Refuse(ErrorCode.SessionMoved, id, ReservedXid.Move);
            session.MovedAt = route.Newest;
        }

        return session;
    }
}

using Quoll.Core.Clients;
using Quoll.Core.Connections;
using Quoll.Core.Requests;
using Quoll.Core.Zab;
using Quoll.Protocol;

namespace Quoll.Core.Forwarding;

/// <summary>
/// On a leader: resumes sessions. If connections outlive elections, the leader logs each resumption as a move, and
/// answers directly after its commit. So a server that still has an older connection of the session learns of the move
/// from any later leader, and does not send that connection's changes again. A leader with leases also logs a longer
/// timeout before it grants it, so that its successors honour that.
/// </summary>
internal sealed class SessionMoves(Replica replica, Leader leader)
{
    private int _waitingAnswers;

    private ClientService Service => replica.Service!;

    private LeaderRoute Route => replica.Leading!;

    /// <summary>Resumes a session for a client of this server. False if the caller can answer at once.</summary>
    public bool TryResume(Client client, long id, int timeout)
    {
        if (!AwaitsCommit(id, timeout) || Move(id, timeout, Session.Here) is not { } session)
            return false;
        var move = session.MovedAt;
        Route.Syncs!.AddAfterCommit(Awaited(session), () =>
        {
            if (session.MovedAt != move || session.Owner != Session.Here)
                Service.Disconnect(client);
            else
                Service.OnRevalidated(client, id, timeout, session.Closing ? null : move);
        });
        return true;
    }

    /// <summary>Resumes a session for a learner, which gets the answers about one session in order.</summary>
    /// <param name="learner">The learner.</param>
    /// <param name="id">The session.</param>
    /// <param name="timeout">Its new timeout.</param>
    /// <param name="answer">Sends the learner whether the session lives.</param>
    public void Resume(LearnerHandler learner, long id, int timeout, Action<bool> answer)
    {
        var waits = AwaitsCommit(id, timeout) || _waitingAnswers > 0;
        var session = Move(id, timeout, learner);
        _waitingAnswers++;
        if (waits)
            Route.Syncs!.AddOfLearnerAfterCommit(Awaited(session), Answer);
        else
            Answer();

        void Answer()
        {
            _waitingAnswers--;
            var lives = session is { Closing: false };
            if (lives)
                Service.TouchAt(learner, session!);
            answer(lives);
        }
    }

    private bool AwaitsCommit(long id, int timeout) => leader.LogsMoves
        || (leader.Lease is not null && Service.Sessions.Shared.Find(id) is { } session && IsNew(session, timeout));

    private Zxid Awaited(Session? session) => leader.LogsMoves && session is not null ? session.MovedAt : Route.Newest;

    // With slow disks, a client gives up before its move is committed. If each attempt logged another, none would ever
    // be answered. A follower of Apache's needs its answers in order for its observers, and so gets a new move.
    private bool SharesMove(Session session, int timeout, object owner) => session.MovedAt > leader.Proposals.Committed
        && timeout == session.Timeout && owner is not LearnerHandler { IsQuoll: false };

    private bool IsNew(Session session, int timeout) => timeout != session.Timeout || timeout > LoggedTimeout(session);

    private int LoggedTimeout(Session session) =>
        replica.Database.Sessions.GetValueOrDefault(session.Id, session.Timeout);

    // Returns null if the session has ended.
    private Session? Move(long id, int timeout, object owner)
    {
        if (Service.Sessions.Shared.Find(id) is not { Closing: false } session)
            return null;

        // Ending the old connection proposes the changes that it still holds.
        if (session.Client is { } old)
            Service.DisconnectReplaced(old);
        session.LongestTimeout = Math.Max(session.LongestTimeout, timeout);
        var sharesMove = SharesMove(session, timeout, owner);
        if (!sharesMove && leader.Lease is not null && timeout > LoggedTimeout(session))
            Route.LogTimeout(session, replica.WallClock);
        (session.Owner, session.Timeout) = (owner, timeout);
        Service.Sessions.Shared.TouchWithLongestTimeout(session, replica.Now);
        if (!sharesMove && leader.LogsMoves)
        {
            Route.Refuse(ErrorCode.SessionMoved, id, ReservedXid.Move, replica.WallClock);
            session.MovedAt = Route.Newest;
        }

        return session;
    }
}

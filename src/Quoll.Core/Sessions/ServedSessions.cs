using Quoll.Core.Clients;

namespace Quoll.Core.Sessions;

/// <summary>The sessions that a server tracks.</summary>
/// <param name="shared">The sessions of this server's clients or, on a leader, of all servers' clients.</param>
/// <param name="tickTime">Milliseconds by which deadlines are rounded up.</param>
internal sealed class ServedSessions(SessionTracker shared, int tickTime)
{
    /// <summary>The sessions that the ensemble knows.</summary>
    public SessionTracker Shared { get; private set; } = shared;

    /// <summary>Local sessions, which only this server knows.</summary>
    public ExpiringSessions Local { get; } = new(tickTime);

    /// <summary>Recently ended sessions; recorded only if local sessions are enabled.</summary>
    public EndedSessions Ended { get; } = new();

    public Session? Find(long id) => Shared.Find(id) ?? Local.Find(id);

    /// <summary>Restarts the session's timeout.</summary>
    public void Touch(Session session, Instant now) => TrackerOf(session).Touch(session, now);

    public void Remove(Session session) => TrackerOf(session).Remove(session);

    /// <summary>Makes a local session known to the ensemble, before it creates its first ephemeral znode.</summary>
    public void Upgrade(Session session, Instant now)
    {
        Local.Remove(session);
        session.IsLocal = false;
        session.Owner = Session.Here;
        Shared.Add(session, now);
    }

    /// <summary>Goes on with the tracker of the next role, and with the sessions that have a connection here.</summary>
    public void ContinueWith(SessionTracker next, Instant now)
    {
        foreach (var session in Shared.All.Where(session => session.Client is not null).ToList())
        {
            Shared.Remove(session);
            var activeAt = session.ActiveAt;

            // The next leader's history may still show that the client has moved, perhaps to this server's observer.
            (session.Owner, session.Touched) = (null, false);
            next.Add(session, now);
            session.ActiveAt = activeAt;
        }

        Shared = next;
    }

    private SessionTracker TrackerOf(Session session) => session.IsLocal ? Local : Shared;
}

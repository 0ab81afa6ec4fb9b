using Quoll.Core.Clients;

namespace Quoll.Core.Sessions;

/// <summary>The sessions that a server tracks.</summary>
internal sealed class ServedSessions(int tickTime, PeerClock clock)
{
    /// <summary>The sessions that the ensemble knows.</summary>
    public SessionTracker Shared { get; private set; } = new(tickTime, clock);

    /// <summary>Local sessions, which only this server knows.</summary>
    public SessionTracker Local { get; } = new(tickTime, clock);

    /// <summary>Recently ended sessions; recorded only if local sessions are enabled.</summary>
    public EndedSessions Ended { get; } = new();

    public Session? Find(long id) => Shared.Find(id) ?? Local.Find(id);

    /// <summary>Restarts the session's timeout.</summary>
    public void Touch(Session session) => TrackerOf(session).Touch(session);

    public void Remove(Session session) => TrackerOf(session).Remove(session);

    /// <summary>Makes a local session known to the ensemble, before it creates its first ephemeral znode.</summary>
    public void Upgrade(Session session)
    {
        Local.Remove(session);
        session.IsLocal = false;
        session.Owner = Session.Here;
        Shared.Add(session);
    }

    /// <summary>Goes on with the tracker of the next term, and with the sessions that have a connection here.</summary>
    public void BeginTerm(SessionTracker next)
    {
        foreach (var session in Shared.All.Where(session => session.Client is not null).ToList())
        {
            Shared.Remove(session);
            var activeAt = session.ActiveAt;

            // The next leader's history may still show that the client has moved, perhaps to this server's observer.
            (session.Owner, session.Touched) = (null, false);
            next.Add(session);
            session.ActiveAt = activeAt;
        }

        Shared = next;
    }

    private SessionTracker TrackerOf(Session session) => session.IsLocal ? Local : Shared;
}

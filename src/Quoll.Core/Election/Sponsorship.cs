namespace Quoll.Core.Election;

/// <summary>After <c>quoll rejoin</c>, a server votes only as its sponsor does, and follows only the sponsor's leader.</summary>
internal sealed class Sponsorship
{
    private long? _leader;

    /// <summary>The server whose history this one is to take; null if it keeps its own.</summary>
    public long? Sponsor { get; private set; }

    /// <summary>A new election begins.</summary>
    public void Begin(long? sponsor) => (Sponsor, _leader) = (sponsor, null);

    public void OnReceived(long from, in Notification received)
    {
        if (from == Sponsor)
            _leader = received.State == ServerState.Looking ? null : received.Vote.Leader;
    }

    public bool ListensTo(long server) => Sponsor is null || Sponsor == server;

    public bool MayFollow(long leader) => Sponsor is null || _leader == leader;
}

using Quoll.Core.Quorum;

namespace Quoll.Core.Election;

/// <summary>The servers whose votes an election can expect, and those that it does not vote for because nobody could follow them.</summary>
/// <param name="self">This server's id.</param>
/// <param name="members">The ensemble.</param>
internal sealed class ReachableVoters(long self, Membership members)
{
    private readonly HashSet<long> _connected = [];
    private readonly Dictionary<long, Instant> _avoided = [];
    private long? _vanished;

    /// <summary>All servers with a connection to the election port, also those without a vote.</summary>
    public IEnumerable<long> Connected => _connected;

    /// <summary>The connection to a server was made or lost. Returns false if that is no news.</summary>
    public bool OnReachable(long server, bool reachable) => reachable ? _connected.Add(server) : _connected.Remove(server);

    /// <summary>This leader was given up because it is silent. Its machine may be gone, though the connection is still open.</summary>
    public void OnVanished(long? leader) => _vanished = leader;

    /// <summary>A server has sent something.</summary>
    public void OnReceived(long server) => _vanished = server == _vanished ? null : _vanished;

    public bool Expects(long voter) => voter != _vanished && _connected.Contains(voter);

    /// <inheritdoc cref="IElection.Avoid"/>
    public void Avoid(long server, Instant until) => _avoided[server] = until;

    /// <summary>True if this server has lately failed to follow that one.</summary>
    public bool WasAvoided(long server, Instant now) => _avoided.TryGetValue(server, out var until) && now < until;

    public bool IsAvoided(long server, Instant now) => server != self && WasAvoided(server, now)
        && members.IsQuorum([self, .. _connected.Where(other => other != server)]);
}

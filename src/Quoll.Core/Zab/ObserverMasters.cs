namespace Quoll.Core.Zab;

/// <summary>The server and port that a learner connects to.</summary>
/// <param name="Server">The server's id.</param>
/// <param name="ForObservers">True for its port for observers, false for that for all learners.</param>
internal readonly record struct MasterPort(long Server, bool ForObservers);

/// <summary>
/// Chooses the follower that an observer connects to, where followers serve observers: one after the other, in a random order, so that many
/// observers spread over all.
/// </summary>
internal sealed class ObserverMasters
{
    private readonly List<long> _voters;
    private readonly HashSet<long> _silent = [];
    private int _next;
    private int _attempts;

    public ObserverMasters(IEnumerable<long> voters, Prng prng)
    {
        _voters = [.. voters.Order()];
        for (var last = _voters.Count - 1; last > 0; last--)
        {
            var other = (int)prng.Below(last + 1);
            (_voters[last], _voters[other]) = (_voters[other], _voters[last]);
        }
    }

    /// <summary>The observer has stopped serving. Any voter may have failed, until it sends a vote.</summary>
    public void OnServiceEnded()
    {
        _silent.UnionWith(_voters);
        _attempts = 0;
    }

    public void OnVoteReceived(long server) => _silent.Remove(server);

    /// <summary>
    /// The next follower; the leader, at its port for all learners, if there is no other voter. The first attempts skip
    /// silent voters, because a frozen server accepts the connection and never answers.
    /// </summary>
    public MasterPort Next(long leader)
    {
        if (_attempts++ >= _voters.Count || _voters.TrueForAll(voter => voter == leader || _silent.Contains(voter)))
            _silent.Clear();
        for (var tried = 0; tried < _voters.Count; tried++)
        {
            var voter = _voters[_next++ % _voters.Count];
            if (voter != leader && !_silent.Contains(voter))
                return new MasterPort(voter, ForObservers: true);
        }

        return new MasterPort(leader, ForObservers: false);
    }
}

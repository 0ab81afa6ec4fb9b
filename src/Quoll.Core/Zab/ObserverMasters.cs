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
    private int _next;
    private long? _former;
    private int _triesBeforeFormer;

    public ObserverMasters(IEnumerable<long> voters, Prng prng)
    {
        _voters = [.. voters.Order()];
        for (var last = _voters.Count - 1; last > 0; last--)
        {
            var other = (int)prng.Below(last + 1);
            (_voters[last], _voters[other]) = (_voters[other], _voters[last]);
        }
    }

    /// <summary>The next follower; the leader, at its port for all learners, if there is no other voter.</summary>
    /// <param name="leader">The leader.</param>
    /// <param name="last">
    /// The leader of the last attempt. If it leads no more, it has probably failed, so all other followers come first.
    /// </param>
    public MasterPort Next(long leader, long? last)
    {
        if (last != leader)
            (_former, _triesBeforeFormer) = (last, _voters.Count(voter => voter != leader && voter != last));
        var skipped = _triesBeforeFormer > 0 ? _former : null;
        _triesBeforeFormer = Math.Max(_triesBeforeFormer - 1, 0);
        for (var tried = 0; tried < _voters.Count; tried++)
        {
            var voter = _voters[_next++ % _voters.Count];
            if (voter != leader && voter != skipped)
                return new MasterPort(voter, ForObservers: true);
        }

        return new MasterPort(leader, ForObservers: false);
    }
}

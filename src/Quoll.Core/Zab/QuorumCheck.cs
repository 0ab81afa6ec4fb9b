namespace Quoll.Core.Zab;

/// <summary>
/// Confirms that a leader still leads: it pings all learners, and a quorum answers. Otherwise a leader that was deposed
/// without noticing could return old data after a sync (ZOOKEEPER-1675).
/// </summary>
/// <param name="learners">The leader's learners.</param>
/// <param name="ping">Sends one of them a ping.</param>
internal sealed class QuorumCheck(LearnerSet learners, Action<LearnerHandler> ping)
{
    private long _asked;
    private bool _again;

    /// <summary>The newest round that a quorum has answered.</summary>
    public long Confirmed { get; private set; }

    private bool Running => _asked > Confirmed;

    /// <summary>Returns a round that begins now or later. Once it is confirmed, this server still led after this call.</summary>
    public long Ask()
    {
        if (Running)
        {
            _again = true;
            return _asked + 1;
        }

        Begin();
        return _asked;
    }

    /// <summary>Pings every learner that has the history. The leader also calls this regularly.</summary>
    public void Ping()
    {
        foreach (var learner in learners.All)
        {
            if (learner.IsLive)
                ping(learner);
        }
    }

    /// <summary>A learner has answered a ping.</summary>
    public void Check()
    {
        if (!Running || !learners.HasQuorum(learner => learner.Pings.ConfirmsCheck))
            return;
        Confirmed = _asked;
        if (_again)
            Begin();
    }

    private void Begin()
    {
        _again = false;
        _asked++;
        foreach (var learner in learners.All)
            learner.Pings.BeginCheck();
        Ping();
        Check();
    }
}

namespace Quoll.Core.Zab;

/// <summary>
/// Decides when a learner gives up a leader that sends nothing. If a machine or a network vanishes, no connection is closed, so silence is
/// the only sign. With <c>leaderTimeout</c>, the learner asks the other voters, and leaves at once if a quorum receives nothing either.
/// These times only decide when an election begins. That no acknowledged transaction is lost depends on the epochs that follow.
/// </summary>
/// <param name="ensemble">The ensemble.</param>
/// <param name="leader">The leader's number.</param>
/// <param name="now">The time.</param>
internal sealed class LeaderWatch(Ensemble ensemble, long leader, Instant now)
{
    /// <summary>A single server waits so many times longer than a quorum before it ends a connection that is silent.</summary>
    public const int TimesAlone = 3;

    private readonly Dictionary<long, (bool Hears, Instant At)> _others = [];
    private Instant _deadline = now + ensemble.InitTime;
    private Instant _receivedAt = ensemble.Awake;
    private Instant _askAt;
    private int _interval;
    private bool _isActive;

    /// <summary>The leader is silent for clearly longer than it usually is.</summary>
    public bool IsSuspicious => Silence >= (_isActive ? Timeout : JoinTimeout) && Silence >= ensemble.LongestStep();

    private long Silence => ensemble.Awake - _receivedAt;

    /// <summary>
    /// Only a leader that announces its next ping is suspected: Apache's leaders are silent for half a tick when all is well. A leader that
    /// was slow before, because of its machine or its line, is given more time, but no more than a lease: beyond that,
    /// each of its pauses stops all clients, and the clock of their sessions.
    /// </summary>
    private long Timeout => _interval == 0 || ensemble.LeaderTimeout == 0 ? long.MaxValue : Math.Clamp(
        2 * ensemble.Pauses.Max, Math.Max(ensemble.LeaderTimeout, 4 * _interval),
        Math.Max(ensemble.LeaseTime, 4 * _interval));

    /// <summary>
    /// The silence allowed to a server that was just elected. It doubles with each attempt, so that slow servers
    /// succeed in the end. A server that has not served yet may lack the data, and does not hurry.
    /// </summary>
    private long JoinTimeout => ensemble.LeaseTime == 0 || ensemble.LastTerm is null
        ? long.MaxValue
        : (long)ensemble.LeaseTime << Math.Min(ensemble.SilentLeaders, 16);

    /// <summary>The learner serves clients.</summary>
    public void OnActive() => _isActive = true;

    /// <summary>The learner reads no packets, so it cannot tell whether the leader is silent.</summary>
    public void OnWaitingForDisk() => _receivedAt = ensemble.Awake;

    /// <summary>The leader has sent something.</summary>
    public void OnReceived(Instant at, LearnerPhase phase)
    {
        _deadline = at + (phase >= LearnerPhase.Synced ? ensemble.SyncTime : ensemble.InitTime);
        if (phase == LearnerPhase.Active && _interval > 0)
            ensemble.Pauses.OnEnded(Silence, ensemble.Awake);
        _receivedAt = ensemble.Awake;
    }

    /// <summary>The leader has sent a ping. A Quoll leader adds the time (ms) until the next one.</summary>
    public void OnPing(int interval) => _interval = Math.Min(interval, ensemble.SyncTime);

    /// <summary>Another voter has told whether it receives anything from the same leader.</summary>
    public void OnReport(long server, bool hears) => _others[server] = (hears, ensemble.Awake);

    /// <summary>True when it is time to ask the other voters, at first or again.</summary>
    public bool IsQuestionDue()
    {
        if (!IsSuspicious || ensemble.Awake < _askAt)
            return false;
        _askAt = ensemble.Awake + (ensemble.LeaderTimeout / 4);
        return true;
    }

    /// <summary>The reason to end the connection to the leader; null if there is none.</summary>
    public string? WhyLeave(Instant at, LearnerPhase phase)
    {
        if (at >= _deadline)
        {
            return phase == LearnerPhase.Active
                ? "timed out waiting for a packet from it"
                : "timed out while synchronizing with it";
        }

        if (!IsSuspicious)
            return null;
        if (IsQuorum(hears: false, ensemble.Self))
        {
            if (_isActive)
                ensemble.Pauses.OnGivenUp(leader, _receivedAt);
            else
                ensemble.SilentLeaders++;
            return $"a quorum has received nothing from it for {Silence} ms";
        }

        // The others can go on without this server, so only its own clients have to move.
        var isAlone = _isActive && ensemble.Votes && Silence >= TimesAlone * Timeout;
        return isAlone && IsQuorum(hears: true, leader)
            ? $"this server has received nothing from the leader for {Silence} ms, but a quorum is still in contact "
                + "with the leader. Check the network between this server and the leader"
            : null;
    }

    // Answers are repeated with each question, and older ones do not count.
    private bool IsQuorum(bool hears, long and)
    {
        var since = ensemble.Awake + (-ensemble.LeaderTimeout / 2);
        var those = _others.Where(other => other.Key != and && other.Value.Hears == hears && other.Value.At >= since);
        return ensemble.Members.IsQuorum([and, .. those.Select(other => other.Key)]);
    }
}

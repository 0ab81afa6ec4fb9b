using Quoll.Core.Quorum;
using Quoll.Protocol;

namespace Quoll.Core.Election;

/// <summary>
/// Fast leader election: servers send each other the best vote that they know, until a quorum has the same. The election only chooses a
/// leader: that no acknowledged transaction is lost depends on the epochs that follow. A server with a leader answers those that look.
/// </summary>
/// <param name="self">This server's number.</param>
/// <param name="members">The ensemble.</param>
/// <param name="lane">Receives the messages to other servers.</param>
internal sealed class FastLeaderElection(long self, Membership members, PeerLane lane) : IElection
{
    /// <summary>The time to wait for a better vote once a quorum agrees, in milliseconds (<c>finalizeWait</c>).</summary>
    private const int FinalizeWait = 200;

    private const int FirstResend = 200;
    private const int LastResend = 60_000;

    /// <summary>How long the voters try to agree on a server that only the next list has, and how long they then avoid it.</summary>
    private const int AvoidsNewFor = 3_000;

    /// <summary>An observer, or a server that lost its disk, learns of a leader only from answers: it must ask more often.</summary>
    private const int LastResendOfNobody = 1_600;
    private readonly Dictionary<long, Vote> _looking = [];
    private readonly Dictionary<long, Notification> _settled = [];
    private readonly ReachableVoters _reachable = new(self, members);
    private readonly Dictionary<long, Notification> _heardEarly = [];
    private readonly Dictionary<long, Notification> _elsewhere = [];
    private readonly Dictionary<long, Vote> _histories = [];
    private readonly Dictionary<long, (Vote Vote, long Round, Instant At)> _answers = [];
    private Vote _own;
    private Vote _initial;
    private Vote _vote;
    private Instant _now;
    private Instant _resendAt;
    private int _resendAfter;
    private Instant? _decideAt;
    private Instant? _avoidsNewAt;
    private bool _mayLead;
    private bool _paused;
    private bool _returns;

    public ServerState State { get; private set; } = ServerState.Looking;

    public long Round { get; private set; }

    /// <summary>This server's vote, or its leader.</summary>
    public Vote Vote => _vote;

    public Vote? Elected { get; private set; }

    public bool IsDeserted => State == ServerState.Leading && members.IsQuorum([.. _elsewhere.Keys]);

    /// <summary>This server receives nothing from its leader: its messages ask others whether they do.</summary>
    public bool MissesLeader { get; set; }

    public Vote? HistoryOf(long server) => _histories.TryGetValue(server, out var vote) ? vote : null;

    private bool Votes => members.Voters.Contains(self);

    // A server that lost its disk does not know what it has acknowledged: it has no vote, and joins the leader that the others have.
    private bool IsLost => _own.Zxid.Value == -1;

    // True if this server must not lead. It then has no vote until it receives one, and joins that one's round.
    private bool OnlySupports => Votes && !IsLost && _initial != _own;

    public void Look(Zxid lastZxid, long peerEpoch, Instant now, bool mayLead = true)
    {
        State = ServerState.Looking;
        Elected = null;

        // A leader whose voters have left it joins their round: a new one would discard the votes on which they have nearly agreed.
        if (!_returns)
            Round++;
        _now = now;
        _own = new Vote(self, lastZxid, peerEpoch);
        (_mayLead, _avoidsNewAt) = (mayLead, null);
        _initial = FirstVote(mayLead);
        _paused = false;
        BeginRound(_initial);
        foreach (var (from, heard) in _heardEarly.ToList())
            OnNotification(from, heard);
        _heardEarly.Clear();
        if (!_returns)
            return;
        _returns = false;
        foreach (var (from, heard) in _elsewhere)
            OnNotification(from, heard);
    }

    /// <summary>As <see cref="IElection.Pause"/>. Notifications that arrive before the next <see cref="Look"/> are kept for it.</summary>
    public void Pause()
    {
        _returns = IsDeserted;
        _reachable.OnVanished(MissesLeader ? _vote.Leader : null);
        MissesLeader = false;
        State = ServerState.Looking;
        Elected = null;
        _paused = true;
    }

    public void Settle(ServerState state, Vote vote)
    {
        State = state;
        _vote = vote;
        Elected = null;
        _elsewhere.Clear();
    }

    /// <summary>Takes a leader that was not elected, but named when the members of the ensemble were changed.</summary>
    public void Appoint(Vote vote)
    {
        _paused = _returns = false;
        _heardEarly.Clear();
        _elsewhere.Clear();
        State = ServerState.Looking;
        Elected = _vote = vote;
    }

    public void Avoid(long server, Instant until) => _reachable.Avoid(server, until);

    public void RaiseEpoch(long epoch) => _vote = _vote with { PeerEpoch = epoch };

    public void Advance(Instant now)
    {
        _now = now;
        if (State != ServerState.Looking || Elected is not null || _paused)
            return;
        if (_decideAt is { } at && now >= at)
        {
            Elected = _vote;
        }
        else if (now >= _resendAt)
        {
            _resendAfter = Math.Min(_resendAfter * 2, Votes && !IsLost ? LastResend : LastResendOfNobody);
            if (now >= _avoidsNewAt && IsNew(_vote.Leader))
                AvoidNew();
            else
                Broadcast();
        }
    }

    /// <summary>Sends this server's leader and list to the other voters.</summary>
    public void Tell()
    {
        foreach (var voter in members.Voters)
        {
            if (voter != self)
                Send(voter, _vote);
        }
    }

    /// <summary>The connection to another server's election port was made or lost.</summary>
    public void OnReachable(long server, bool reachable)
    {
        var isNews = _reachable.OnReachable(server, reachable);
        if (!reachable)
            Tally();
        else if (isNews && State == ServerState.Looking && !_paused && members.Voters.Contains(server))
            Send(server, _vote);
    }

    public void OnNotification(long from, in Notification heard)
    {
        _reachable.OnHeard(from);
        if (heard.MissesLeader)
        {
            if (!MissesLeader && !_paused)
                Answer(from);
            return;
        }

        if (_paused)
        {
            _heardEarly[from] = heard;
            return;
        }

        // An observer, or a server that is not in the configuration: it gets an answer, and its vote does not count.
        if (!members.Voters.Contains(from))
        {
            Answer(from);
            return;
        }

        if (State == ServerState.Looking)
            members.TakeNomineesOf(from);

        // A server's first vote is for itself, and contains how far its history reaches.
        if (heard.State == ServerState.Looking && heard.Vote.Leader == from)
            _histories[from] = heard.Vote;
        if (State != ServerState.Looking)
        {
            if (heard.State == ServerState.Looking)
                Send(from, _vote);

            // Only the rounds of looking servers are compared. A server with a leader sends the round in which it found that leader. It may
            // be older than the round in which this server was elected by votes that arrived late, on a new connection.
            if (heard.Vote.Leader == self || (heard.State == ServerState.Looking && heard.Round < Round))
                _elsewhere.Remove(from);
            else
                _elsewhere[from] = heard;
        }
        else if (Elected is null && (members.Voters.Contains(heard.Vote.Leader) || members.Nominees.Contains(heard.Vote.Leader)))
        {
            if (heard.State == ServerState.Looking)
                OnLooking(from, heard);
            else if (heard.State != ServerState.Observing)
                OnSettled(from, heard);
        }
        else if (Elected is null && heard.State == ServerState.Looking && heard.Round > Round && !IsLost)
        {
            // A new member that does not know of its vote yet names no leader, and ignores the votes of older rounds.
            Round = heard.Round;
            BeginRound(_initial);
        }
    }

    private void OnLooking(long from, in Notification heard)
    {
        _settled.Remove(from);

        if (heard.Vote.Zxid.Value == -1 || IsLost)
            return;
        if (heard.Round < Round && !OnlySupports)
        {
            Answer(from);
            return;
        }

        if (heard.Round != Round)
        {
            Round = heard.Round;
            BeginRound(Better(heard.Vote, _initial) ? heard.Vote : _initial);
        }
        else if (Better(heard.Vote, _vote))
        {
            Propose(heard.Vote);
        }
        else if (Better(_vote, heard.Vote))
        {
            // The sender may have started to look after our last broadcast, and the next one is far off. If it would not accept our vote,
            // it gets no answer: the two servers would answer each other without end.
            Answer(from);
        }

        _looking[from] = heard.Vote;
        Tally();
    }

    // The sender has a leader. If a quorum names the same one, and that server confirms it, this server joins.
    private void OnSettled(long from, in Notification heard)
    {
        _settled[from] = heard;
        var leader = heard.Vote.Leader;
        var inRound = heard.Round == Round;
        Span<long> supporters = stackalloc long[_settled.Count + _looking.Count + 1];
        var count = 0;
        foreach (var (server, other) in _settled)
        {
            if (other.HasSameLeader(heard))
                supporters[count++] = server;
        }

        // In the same round, the votes of servers that are still looking count too.
        if (inRound)
        {
            foreach (var (server, vote) in _looking)
            {
                if (vote == heard.Vote && !_settled.ContainsKey(server))
                    supporters[count++] = server;
            }

            if (Votes && _vote == heard.Vote && !supporters[..count].Contains(self))
                supporters[count++] = self;
        }

        var leads = leader == self
            ? inRound
            : _settled.TryGetValue(leader, out var its) && its.State == ServerState.Leading;
        if (leads && members.IsBehindLeader(supporters[..count]))
        {
            Round = heard.Round;
            Elected = _vote = heard.Vote;
        }
        else if (inRound)
        {
            // The sender may have decided before its vote was sent here.
            _looking[from] = heard.Vote;
            Tally();
        }
    }

    private Vote FirstVote(bool mayLead) => !Votes ? new Vote(long.MinValue, new Zxid(long.MinValue), long.MinValue)
        : mayLead ? _own : new Vote(self, new Zxid(-1), 0);

    private bool IsNew(long server) => members.Next is not null && !members.Current.Voters.Contains(server);

    // Apache's voters without an uncommitted change ignore votes for a server that only this change adds. But that server may be the only
    // one that can lead. So it withdraws and stands again in turn.
    private void AvoidNew()
    {
        if (_vote.Leader != self)
            Avoid(_vote.Leader, _now + AvoidsNewFor);
        if (IsNew(self))
            _initial = FirstVote(_mayLead && OnlySupports);
        _avoidsNewAt = null;
        Round++;
        BeginRound(_initial);
    }

    private bool Better(Vote vote, Vote than) =>
        members.WeightOf(vote.Leader) != 0 && !_reachable.IsAvoided(vote.Leader, _now) && vote.Beats(than) && !IsBehind(vote);

    // A server that must not lead has no vote of its own, and must not vote for a server without the changes that it has acknowledged.
    // This also holds for a new member: a quorum of the new list alone may have confirmed changes, although this server does not know it.
    private bool IsBehind(Vote vote) => OnlySupports && _own.Beats(vote with { Leader = self });

    private void BeginRound(Vote vote)
    {
        _looking.Clear();
        _settled.Clear();
        Propose(vote);
    }

    private void Propose(Vote vote)
    {
        _vote = vote;
        _decideAt = null;
        _resendAfter = FirstResend;
        if (Votes && !IsLost && IsNew(vote.Leader))
            _avoidsNewAt ??= _now + AvoidsNewFor;
        Broadcast();
        Tally();
    }

    /// <summary>
    /// Counts the votes. With a quorum for this server's vote, waits for a better one, unless all reachable voters have the same. They may
    /// still change to a nominee.
    /// </summary>
    private void Tally()
    {
        if (State != ServerState.Looking || Elected is not null || _paused || _vote.Zxid.Value == -1)
            return;
        Span<long> supporters = stackalloc long[members.Voters.Count];
        var count = 0;
        var silent = members.Nominees.Count > 0;
        foreach (var voter in members.Voters)
        {
            if (voter == self || (_looking.TryGetValue(voter, out var vote) && vote == _vote))
                supporters[count++] = voter;
            else
                silent |= _reachable.Expects(voter);
        }

        if (!members.IsQuorum(supporters[..count]))
            _decideAt = null;
        else if (!silent)
            Elected = _vote;
        else
            _decideAt ??= _now + FinalizeWait;
    }

    private void Broadcast()
    {
        _resendAt = _now + _resendAfter;
        Tell();
        if (members.Nominees.Contains(_vote.Leader))
            Send(_vote.Leader, _vote);
    }

    // Voters answer each message of an observer. If it answered too, the exchange would not end. But a server with an outdated list may ask
    // only servers that no longer vote, and gets the new list with their answers.
    // A server that has another list of servers may answer each vote, so the same answer is not sent again at once.
    private void Answer(long to)
    {
        if (!Votes && !(members.MayChange && members.Others.ListOf(to)?.Version < members.Current.Version))
            return;
        if (_answers.TryGetValue(to, out var last) && (last.Vote, last.Round) == (_vote, Round) && _now - last.At < FirstResend)
            return;
        _answers[to] = (_vote, Round, _now);
        Send(to, _vote);
    }

    private void Send(long to, Vote vote) => lane.Notify(to, new Notification(State, vote, Round, 2) { MissesLeader = MissesLeader });
}

using System.Buffers.Binary;
using Quoll.Core.Zab;

namespace Quoll.Core.Election;

/// <summary>
/// The basic algorithm (<c>electionAlg=0</c>): asks all voters for their votes, takes the best of those that vote for themselves, and asks
/// again until a quorum agrees. Datagrams may be lost, late or repeated, and anybody can send them. So each question has a number that only
/// the server asked can know, and datagrams that do not match are dropped.
/// </summary>
/// <param name="ensemble">The ensemble, and how far this server's history reaches.</param>
/// <param name="seed">The source of the numbers of the questions; it must be hard to guess.</param>
internal sealed class BasicLeaderElection(Ensemble ensemble, ulong seed) : IElection
{
    private const int QuestionLength = 4;

    /// <summary>The time for which a round waits for missing answers, in milliseconds.</summary>
    private const int AnswerWait = 200;

    /// <summary>The time after which a round repeats its unanswered questions.</summary>
    private const int RepeatAfter = 50;

    /// <summary>The pause between two rounds. The servers learn of each other in the first round, and agree in the second.</summary>
    private const int FirstPause = 50;

    private const int LastPause = 1_000;

    /// <summary>For so long after an election begins, the pause does not grow while a quorum is running.</summary>
    private const int BackoffDelay = 10_000;

    /// <summary>A voter counts as running for so long after an answer, because its next answers may be lost.</summary>
    private const int RunningFor = 2 * (AnswerWait + LastPause);

    /// <summary>The pause between two notices of dropped datagrams, since anybody can send these.</summary>
    private const int NoticePause = 60_000;

    private readonly Prng _random = new(seed);
    private readonly Dictionary<long, ElectionAnswer> _answers = [];
    private readonly Dictionary<long, Instant> _avoided = [];
    private readonly Dictionary<long, Instant> _answeredAt = [];

    /// <summary>The newest vote of each other voter, from the questions that this server asked in its role.</summary>
    private readonly Dictionary<long, Vote> _laterVotes = [];
    private Dictionary<int, long> _asked = [];
    private Dictionary<int, long> _askedBefore = [];
    private Vote _initial;
    private Vote _vote;
    private Instant _now;
    private Instant _wakeAt;
    private Instant _repeatAt;
    private Instant _backoffAt;
    private Instant? _noticeAt;
    private long? _historyWanted;
    private int _pause;
    private int _dropped;
    private bool _asking;
    private bool _paused;
    private bool _established;

    public ServerState State { get; private set; } = ServerState.Looking;

    public long Round { get; private set; }

    public Vote? Elected { get; private set; }

    public bool IsDeserted =>
        State == ServerState.Leading && ensemble.Members.IsQuorum([.. _laterVotes.Keys.Where(VotesForAnother)]);

    public bool HasLeaderYielded => State != ServerState.Looking && VotesForAnother(_vote.Leader);

    public Vote? HistoryOf(long server) =>
        _laterVotes.TryGetValue(server, out var vote) && vote.Leader == server ? vote : null;

    /// <summary>This server's vote, or its leader.</summary>
    public Vote Vote => _vote;

    // Nobody sends a vote unasked, so a server keeps asking while a vote can still end its role.
    private bool NeedsLaterVotes => !_established || (_historyWanted is { } server && HistoryOf(server) is null);

    public void Look(VotingRight right, bool isNewcomer, Instant now)
    {
        // This algorithm cannot show that all voters look for a leader, so no server gets a floor.
        Invariant.Holds(right is not VotingRight.Damaged);
        State = ServerState.Looking;
        Elected = null;
        _now = now;
        var stands = ensemble.Votes && right is VotingRight.Candidate;
        _initial = _vote = stands ? right.FirstVote(ensemble.Self) : Vote.Nobody;
        _pause = FirstPause;
        _backoffAt = now + BackoffDelay;
        _paused = false;
        Ask();
    }

    public void Pause()
    {
        State = ServerState.Looking;
        Elected = null;
        _paused = true;
        _asking = false;
    }

    public void Settle(ServerState state, Vote vote)
    {
        State = state;
        Elected = null;
        _vote = vote;
        _established = false;
        _asking = false;
        _historyWanted = null;
        _laterVotes.Clear();
        _wakeAt = _now + AnswerWait;
    }

    public void RequestHistoryOf(long server) =>
        _historyWanted = ensemble.Members.Voters.Contains(server) ? server : null;

    public void Avoid(long server, Instant until) => _avoided[server] = until;

    public void RaiseEpoch(long epoch)
    {
        _vote = _vote with { PeerEpoch = epoch };
        _established = true;
        _laterVotes.Clear();
    }

    public void Advance(Instant now)
    {
        _now = now;
        if (Elected is not null || _paused)
            return;
        if (now < _wakeAt)
        {
            RepeatQuestionsIfDue();
        }
        else if (State != ServerState.Looking)
        {
            if (NeedsLaterVotes)
                SendQuestions();
        }
        else if (_asking)
        {
            Conclude();
        }
        else
        {
            Ask();
        }
    }

    /// <summary>A server has sent a question, or the answer to one.</summary>
    /// <param name="bytes">The datagram.</param>
    /// <param name="sender">The destination of an answer; only the host interprets it.</param>
    public void OnDatagram(ReadOnlySpan<byte> bytes, object sender)
    {
        if (bytes.Length == QuestionLength)
            OnQuestion(BinaryPrimitives.ReadInt32BigEndian(bytes), sender);
        else if (ElectionAnswer.TryRead(bytes, out var answer))
            OnAnswer(answer, sender);
        else
            Drop(sender, $"{bytes.Length} bytes that are neither an election request nor a reply");
    }

    // No answer between two roles, when this server's history is not known, and none from an observer or a server that lost its disk.
    private void OnQuestion(int xid, object sender)
    {
        if (_paused || !ensemble.VoteCounts || _vote == Vote.Nobody)
            return;

        // With the current last zxid: if the leader restarts with less, a follower that has not noticed must not count as its voter.
        var vote = State != ServerState.Looking && _established ? _vote with { Zxid = ensemble.History.Last } : _vote;
        ensemble.Peers.Answer(sender, new ElectionAnswer(xid, ensemble.Self, vote, State));
    }

    private void OnAnswer(in ElectionAnswer answer, object sender)
    {
        if (!_asked.TryGetValue(answer.Xid, out var asked))
        {
            // An answer of the round before, which is late.
            if (_askedBefore.ContainsKey(answer.Xid))
                return;
            Drop(sender, $"a reply from server {answer.Server} to a request that this server did not send");
        }
        else if (answer.Server != asked)
        {
            Drop(sender, $"a reply from server {answer.Server}, although the request was sent to server {asked}");
        }
        else if (!ensemble.Members.Voters.Contains(answer.Vote.Leader))
        {
            Drop(sender, $"a vote of server {asked} for server {answer.Vote.Leader}, "
                + "which is not a voter in this server's configuration");
        }
        else if (_asking && _answers.TryAdd(asked, answer))
        {
            _answeredAt[asked] = _now;
            if (State != ServerState.Looking)
                _laterVotes[asked] = answer.Vote;
            else if (_answers.Count == _asked.Count)
                Conclude();
        }
    }

    private void Ask()
    {
        Round++;
        _repeatAt = _now + RepeatAfter;
        SendQuestions();
        if (_asked.Count == 0)
            Conclude();
    }

    private void SendQuestions()
    {
        (_asked, _askedBefore) = (_askedBefore, _asked);
        _asked.Clear();
        _answers.Clear();
        _asking = true;
        _wakeAt = _now + AnswerWait;
        foreach (var voter in ensemble.Members.Voters)
        {
            if (voter == ensemble.Self)
                continue;
            var xid = (int)_random.Next();
            while (!_asked.TryAdd(xid, voter))
                xid++;
            ensemble.Peers.Ask(voter, xid);
        }
    }

    // A candidate whose answer is missing loses this server's vote, so a single lost datagram would split the votes.
    private void RepeatQuestionsIfDue()
    {
        if (State != ServerState.Looking || !_asking || _now < _repeatAt)
            return;
        _repeatAt = _now + RepeatAfter;
        foreach (var (xid, voter) in _asked.Where(question => !_answers.ContainsKey(question.Value)))
            ensemble.Peers.Ask(voter, xid);
    }

    // All have answered, or the time is up.
    private void Conclude()
    {
        _asking = false;
        if (Joinable() is { } leader)
        {
            Elected = _vote = leader;
            return;
        }

        var best = Best();
        if (best != _vote || IsAgreementNear(best))
            _pause = FirstPause;
        _vote = best;
        if (best.Leader != long.MinValue && HasQuorum(best, leads: false, ensemble.VoteCounts))
        {
            Elected = best;
            return;
        }

        _wakeAt = _now + _pause;
        if (_pause < LastPause && _pause * 2 >= LastPause && _answers.Count < _asked.Count)
            ensemble.Notice(NoticeKind.NoAnswer, ensemble.Self, string.Join(", ", Silent().Order()));
        _pause = Math.Min(_pause * 2, LastPause);
    }

    /// <summary>
    /// The best vote of this server and of those that vote for themselves. A server that votes for another one knows a better one. A vote
    /// for a server that does not answer, or that votes for another one, counts for nothing.
    /// </summary>
    private Vote Best()
    {
        var best = MayLead(_initial.Leader) ? _initial : Vote.Nobody;
        foreach (var (server, answer) in _answers)
        {
            if (answer.Vote.Leader == server && MayLead(server) && !IsAvoided(server) && answer.Vote.Beats(best))
                best = answer.Vote;
        }

        return best == Vote.Nobody ? _initial : best;
    }

    /// <summary>
    /// A leader to join; null if there is none. It must answer that it leads, and have a quorum of the servers that name it. This server
    /// counts as one if its history is not ahead of the leader's.
    /// </summary>
    private Vote? Joinable()
    {
        Vote? best = null;
        foreach (var answer in _answers.Values)
        {
            var leader = answer.Vote;
            if (answer.State != ServerState.Leading || IsAvoided(leader.Leader) || (best is { } other && !leader.Beats(other)))
                continue;
            var isAhead = (_initial.PeerEpoch, _initial.Zxid.Value).CompareTo((leader.PeerEpoch, leader.Zxid.Value)) > 0;
            if (HasQuorum(leader, leads: true, withSelf: ensemble.VoteCounts && !isAhead))
                best = leader;
        }

        return best;
    }

    /// <summary>
    /// True if a quorum has this vote. The history of a leader grows, and others may know an older zxid, so only the epoch is compared. The
    /// history of a looking server does not change: an answer with another zxid is about an earlier time.
    /// </summary>
    private bool HasQuorum(in Vote vote, bool leads, bool withSelf)
    {
        Span<long> supporters = stackalloc long[ensemble.Members.Voters.Count];
        var count = 0;
        if (withSelf)
            supporters[count++] = ensemble.Self;
        foreach (var (server, answer) in _answers)
        {
            var same = answer.Vote.Leader == vote.Leader && answer.Vote.PeerEpoch == vote.PeerEpoch;
            if (same && (leads || answer.Vote.Zxid == vote.Zxid))
                supporters[count++] = server;
        }

        return ensemble.Members.IsQuorum(supporters[..count]);
    }

    // A long pause would then let the servers that have decided wait in vain, and use up the time for which an
    // unreachable server is avoided.
    private bool IsAgreementNear(Vote best) => ensemble.Members.IsQuorum([.. Running()])
        && (_now < _backoffAt || _answers.Values.Any(answer => answer.Vote == best));

    private bool MayLead(long server) => ensemble.Members.WeightOf(server) != 0;

    private bool IsAvoided(long server) => _avoided.TryGetValue(server, out var until) && _now < until
        && ensemble.Members.IsQuorum([.. Running().Where(other => other != server)]);

    private IEnumerable<long> Running() =>
        _answeredAt.Keys.Where(server => _now - _answeredAt[server] <= RunningFor).Append(ensemble.Self);

    private bool VotesForAnother(long server) =>
        _laterVotes.TryGetValue(server, out var vote) && vote.Leader != _vote.Leader;

    private void Drop(object sender, string what)
    {
        _dropped++;
        if (_noticeAt is { } at && _now < at)
            return;
        var more = _dropped > 1 ? $" ({_dropped} messages dropped since the last warning)" : "";
        ensemble.Notice(NoticeKind.DatagramDropped, 0, $"{sender}: {what}{more}");
        _noticeAt = _now + NoticePause;
        _dropped = 0;
    }

    private IEnumerable<long> Silent() => _asked.Values.Except(_answers.Keys);
}

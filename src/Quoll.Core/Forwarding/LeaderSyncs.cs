using Quoll.Core.Zab;
using Quoll.Protocol;

namespace Quoll.Core.Forwarding;

/// <summary>
/// Syncs that the leader has received. It answers a sync once every earlier proposal is committed and a quorum has confirmed, after the
/// sync arrived, that this server still leads. Resumptions of sessions wait only for a commit.
/// </summary>
internal sealed class LeaderSyncs
{
    private readonly Leader _leader;
    private readonly Queue<Waiting> _own = new();
    private readonly Queue<Waiting> _learners = new();
    private readonly Resumptions _ownResumptions = new();
    private readonly Resumptions _learnersResumptions = new();

    public LeaderSyncs(Leader leader)
    {
        _leader = leader;
        leader.Committing = AnswerLearnersBefore;
    }

    public int Count => _own.Count + _learners.Count;

    /// <param name="answer">Called with the last transaction that later reads must see.</param>
    public void Add(Action<Zxid> answer) => _own.Enqueue(Ask(answer));

    /// <summary>Adds the sync of a learner's client.</summary>
    /// <param name="answer">Called during a commit; must only send the answer to the learner.</param>
    public void AddOfLearner(Action<Zxid> answer) => _learners.Enqueue(Ask(answer));

    /// <summary>Answers a client of this server once a transaction is committed.</summary>
    public void AddAfterCommit(Zxid after, Action answer) => _ownResumptions.Add(after, answer);

    /// <summary>Answers a learner between the COMMIT of a transaction and the next.</summary>
    public void AddOfLearnerAfterCommit(Zxid after, Action answer) => _learnersResumptions.Add(after, answer);

    public void Answer()
    {
        Answer(_own);
        Answer(_learners);
        _ownResumptions.AnswerBefore(_leader.Proposals.Committed.Next);
        _learnersResumptions.AnswerBefore(_leader.Proposals.Committed.Next);
    }

    private Waiting Ask(Action<Zxid> answer) => new(_leader.Proposals.Last, _leader.Check.Ask(), answer);

    private void Answer(Queue<Waiting> waiting)
    {
        while (waiting.TryPeek(out var sync) && sync.After <= _leader.Proposals.Committed && sync.Round <= _leader.Check.Confirmed)
        {
            waiting.Dequeue();
            sync.Answer(sync.After);
        }
    }

    // An Apache learner expects answers in the order of its requests, syncs included: if a later commit overtook a sync's answer, the
    // learner would never match the two. The quorum that acknowledged the later transaction confirms as well as a ping that this server
    // leads.
    private void AnswerLearnersBefore(Zxid committed)
    {
        _learnersResumptions.AnswerBefore(committed);
        while (_learners.TryPeek(out var sync) && sync.After < committed)
        {
            _learners.Dequeue();
            sync.Answer(sync.After);
        }
    }

    private readonly record struct Waiting(Zxid After, long Round, Action<Zxid> Answer);

    // Not a plain queue: an attempt that shares an earlier move overtakes those that wait for later ones.
    private sealed class Resumptions
    {
        private readonly PriorityQueue<Action, (Zxid After, long Place)> _waiting = new();
        private long _place;

        public void Add(Zxid after, Action answer) => _waiting.Enqueue(answer, (after, _place++));

        public void AnswerBefore(Zxid end)
        {
            while (_waiting.TryPeek(out _, out var first) && first.After < end)
                _waiting.Dequeue()();
        }
    }
}

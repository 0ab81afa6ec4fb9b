using Quoll.Core.Zab;
using Quoll.Protocol;

namespace Quoll.Core.Forwarding;

/// <summary>
/// Syncs that the leader has received. It answers a sync once every earlier proposal is committed and a quorum has confirmed, after the
/// sync arrived, that this server still leads. Resumptions of sessions wait in the same order, but only for the commit.
/// </summary>
internal sealed class LeaderSyncs
{
    private readonly Leader _leader;
    private readonly Queue<Waiting> _own = new();
    private readonly Queue<Waiting> _learners = new();

    public LeaderSyncs(Leader leader)
    {
        _leader = leader;
        leader.Committing = AnswerLearnersBefore;
    }

    public int Count => _own.Concat(_learners).Count(waiting => waiting.Round > 0);

    /// <param name="answer">Called with the last transaction that later reads must see.</param>
    public void Add(Action<Zxid> answer) => _own.Enqueue(Ask(answer));

    /// <summary>Adds the sync of a learner's client.</summary>
    /// <param name="answer">Called during a commit; must only send the answer to the learner.</param>
    public void AddOfLearner(Action<Zxid> answer) => _learners.Enqueue(Ask(answer));

    /// <summary>As <see cref="Add"/>, without a question to the quorum.</summary>
    public void AddAfterCommit(Action<Zxid> answer) => _own.Enqueue(new(_leader.Proposals.Last, 0, answer));

    /// <summary>As <see cref="AddOfLearner"/>, without a question to the quorum.</summary>
    public void AddOfLearnerAfterCommit(Action<Zxid> answer) =>
        _learners.Enqueue(new(_leader.Proposals.Last, 0, answer));

    public void Answer()
    {
        Answer(_own);
        Answer(_learners);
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
        while (_learners.TryPeek(out var sync) && sync.After < committed)
        {
            _learners.Dequeue();
            sync.Answer(sync.After);
        }
    }

    private readonly record struct Waiting(Zxid After, long Round, Action<Zxid> Answer);
}

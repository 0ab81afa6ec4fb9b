using Quoll.Core;
using Quoll.Core.Quorum;
using Quoll.Core.Zab;
using Quoll.Protocol;

namespace Quoll.Tests.Core.Zab;

public sealed class QuorumCheckTests
{
    private static readonly Zxid Last = new(0x100000005);
    private readonly LearnerSet _learners;
    private readonly QuorumCheck _check;
    private readonly List<LearnerHandler> _handlers = [];

    public QuorumCheckTests()
    {
        _learners = new LearnerSet(
            1, SteppedServer.Members(new EnsembleConfig(Enumerable.Range(1, 5).Select(id => Server(id, isObserver: id == 5)))));
        _check = new QuorumCheck(_learners, Ping);
        for (var server = 2; server <= 5; server++)
            Add(server);
    }

    [Fact]
    public void A_question_is_confirmed_by_a_quorum_that_answers_a_later_ping()
    {
        var round = _check.Ask();

        Answer(_handlers[0]);
        Assert.True(_check.Confirmed < round);
        Answer(_handlers[1]);
        Assert.Equal(round, _check.Confirmed);
    }

    [Fact]
    public void An_answer_to_an_earlier_ping_does_not_count()
    {
        _check.Ping();
        var round = _check.Ask();

        foreach (var handler in _handlers)
            Answer(handler);
        Assert.True(_check.Confirmed < round);
        Answer(_handlers[0]);
        Answer(_handlers[1]);
        Assert.Equal(round, _check.Confirmed);
    }

    [Fact]
    public void A_question_during_a_round_waits_for_the_next_one()
    {
        var first = _check.Ask();
        Answer(_handlers[0]);
        var second = _check.Ask();
        Answer(_handlers[1]);

        Assert.Equal(first, _check.Confirmed);
        Assert.True(second > first);
        Answer(_handlers[0]);
        Answer(_handlers[1]);
        Assert.Equal(second, _check.Confirmed);
    }

    [Fact]
    public void Observers_do_not_count_and_later_learners_are_asked_with_the_next_ping()
    {
        foreach (var handler in _handlers.Take(3).ToList())
            _learners.Remove(handler);
        var round = _check.Ask();
        Answer(_handlers[3]);
        Assert.True(_check.Confirmed < round);

        var (two, three) = (Add(2), Add(3));
        _check.Ping();
        Answer(two);
        Answer(three);
        Assert.Equal(round, _check.Confirmed);
    }

    [Fact]
    public void An_ensemble_of_one_confirms_itself()
    {
        var alone = new LearnerSet(1, SteppedServer.Members(new EnsembleConfig([Server(1, isObserver: false)])));
        var check = new QuorumCheck(alone, Ping);

        Assert.Equal(check.Ask(), check.Confirmed);
    }

    [Fact]
    public void A_learner_that_acknowledges_nothing_for_too_long_is_too_slow()
    {
        var handler = _handlers[0];
        var now = new Instant(0);
        Assert.False(handler.IsTooSlow(Last, now, 1000));
        Assert.False(handler.IsTooSlow(Last.Next, now + 999, 1000));
        Assert.True(handler.IsTooSlow(Last.Next, now + 1000, 1000));

        handler.OnAcked(Last);
        Assert.False(handler.IsTooSlow(Last.Next, now + 1000, 1000));
        Assert.False(handler.IsTooSlow(Last.Next, now + 1999, 1000));
    }

    private static Quoll.Core.Quorum.Member Server(long id, bool isObserver) => new(id, [new MemberAddress("h", 1, 2)], isObserver);

    private static void Ping(LearnerHandler learner) => learner.Pings.OnSent(default);

    private void Answer(LearnerHandler learner)
    {
        learner.Pings.OnAnswer();
        _check.Check();
    }

    private LearnerHandler Add(long server)
    {
        var handler = Handlers.Active(server, default, isObserver: server == 5);
        _handlers.Add(handler);
        _learners.Add(handler);
        return handler;
    }
}

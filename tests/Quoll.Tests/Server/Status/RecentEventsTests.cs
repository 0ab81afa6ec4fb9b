using Quoll.Core;
using Quoll.Server.Status;

namespace Quoll.Tests.Server.Status;

public sealed class RecentEventsTests
{
    private const long Minute = 60_000;
    private readonly RecentEvents _events = new();

    [Fact]
    public void A_flood_of_expired_sessions_is_one_event_and_displaces_no_other()
    {
        _events.Add(new Notice(NoticeKind.Leading, 1, 0), self: 1, now: 0);
        for (var session = 1; session <= 1000; session++)
            _events.Add(new Notice(NoticeKind.SessionExpired, session, 4000), self: 1, now: session);

        Assert.Equal(
            [("became the leader", 1, 0L), ("expired a session", 1000, 1000L)],
            _events.Read().Select(each => (each.Text, each.Count, each.At)));
    }

    [Fact]
    public void Ended_sessions_are_counted_for_each_caller()
    {
        foreach (var (session, caller) in new[] { (1, "ann"), (2, "bob"), (3, "bob") })
            _events.Add(new Notice(NoticeKind.SessionEndRequested, session, 0, caller), self: 1, now: session);

        Assert.Equal(
            [("ended session 0x1 at the request of ann", 1), ("ended session 0x3 at the request of bob", 2)],
            _events.Read().Select(each => (each.Text, each.Count)));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void A_handover_is_no_warning_on_the_leader_or_on_a_follower(long self)
    {
        _events.Add(new Notice(NoticeKind.RoleEnded, 1, 0, "why") { Cause = EndCause.Handover }, self, now: 0);

        Assert.Equal("ok", Assert.Single(_events.Read()).Weight);
    }

    [Fact]
    public void Only_the_newest_twenty_events_are_kept()
    {
        for (var i = 1; i <= 25; i++)
            _events.AddSlowSync(TimeSpan.FromSeconds(i), now: i * 10 * Minute);

        Assert.Equal(Enumerable.Range(6, 20).Select(i => $"took {i}000 ms for a disk sync"), _events.Read().Select(each => each.Text));
    }

    [Fact]
    public void Sessions_that_begin_and_end_as_usual_are_no_events()
    {
        _events.Add(new Notice(NoticeKind.SessionCreated, 7, 0), self: 1, now: 0);
        _events.Add(new Notice(NoticeKind.SessionClosed, 7, 0), self: 1, now: 0);

        Assert.Empty(_events.Read());
    }
}

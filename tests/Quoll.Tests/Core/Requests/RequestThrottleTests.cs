using Quoll.Core;
using Quoll.Core.Requests;
using Quoll.Protocol;

namespace Quoll.Tests.Core.Requests;

/// <summary>The server processes one change at a time.</summary>
public sealed class RequestThrottleTests
{
    private readonly PeerDriver _driver;
    private readonly TestClient _first;
    private readonly TestClient _second;

    public RequestThrottleTests()
    {
        _driver = new PeerDriver(new PeerOptions
        {
            Throttle = new ThrottleOptions { MaxRequests = 1, MaxWait = 500 },
            OutstandingLimit = 3,
        });
        _first = _driver.Connect();
        _second = _driver.Connect();
    }

    private RequestStats Stats => _driver.Peer.Introspection.Requests;

    [Fact]
    public void Changes_wait_for_each_other_and_keep_the_order_of_their_sessions()
    {
        _first.Send(Ask.Create("/a"));
        _second.Send(Ask.Create("/b"));
        _second.Send(Ask.Exists("/b"));
        Assert.Equal((1, 2L), (_driver.Unsynced, Stats.ThrottleWaits));

        _driver.SyncOne();
        Assert.Equal(ErrorCode.Ok, Assert.Single(_first.Replies).Error);
        Assert.Empty(_second.Replies);
        _driver.SyncOne();
        Assert.Equal([ErrorCode.Ok, ErrorCode.Ok], _second.Replies.Select(reply => reply.Error));
    }

    [Fact]
    public void Reads_of_other_sessions_do_not_wait()
    {
        _first.Send(Ask.Create("/a"));

        _second.Send(Ask.Exists("/"));

        Assert.Equal(ErrorCode.Ok, Assert.Single(_second.Replies).Error);
    }

    [Fact]
    public void A_request_that_has_waited_too_long_fails_and_changes_nothing()
    {
        _first.Send(Ask.Create("/a"));
        _second.Send(Ask.Create("/b"));
        _second.Send(Ask.Ping);
        _driver.Pass(501);
        _second.Send(Ask.Exists("/b"));
        _driver.SyncAll();

        Assert.Equal([ErrorCode.ThrottledOp, ErrorCode.Ok, ErrorCode.NoNode], _second.Replies.Select(reply => reply.Error));
        Assert.Equal((1L, 501L), (Stats.ThrottledRequests, Stats.ThrottleTime.Max));
        Assert.True(_first.Sees("/a"));
    }

    [Fact]
    public void Watches_are_set_however_long_their_request_has_waited()
    {
        _first.Send(Ask.Create("/a"));
        _second.Send(Ask.Create("/b"));
        var request = Ask.SetWatches(0, [], ["/c"], []);
        _second.Send(request);
        _second.Send(new Ask(OpCode.SetWatches2, [.. request.Body, .. new byte[8]]));
        _driver.Pass(501);
        _driver.SyncAll();

        Assert.Equal([ErrorCode.ThrottledOp, ErrorCode.Ok, ErrorCode.Ok], _second.Replies.Select(reply => reply.Error));
    }

    [Fact]
    public void A_waiting_change_has_only_the_identities_of_its_arrival()
    {
        _second.Do(Ask.AddAuth("digest", "ann:x"));
        _first.Send(Ask.Create("/a"));
        _second.Send(Ask.Create("/b", "", CreateMode.Persistent, new AclLine(31, "auth", "")));
        _second.Send(Ask.AddAuth("digest", "bob:x"));
        _driver.SyncAll();

        Assert.StartsWith("ann:", Assert.Single(_second.Do(Ask.GetAcl("/b")).Read().Acl()).Id, StringComparison.Ordinal);
    }

    [Fact]
    public void Requests_of_a_client_that_has_gone_are_dropped_but_its_session_is_closed()
    {
        _first.Send(Ask.Create("/a"));
        _second.Send(Ask.Create("/b"));
        _second.Send(Ask.Close);
        _second.Drop();
        _driver.SyncAll();

        Assert.Equal((1L, 1), (Stats.StaleRequests, _driver.Peer.Introspection.Sessions.Count));
        Assert.False(_first.Sees("/b"));
    }

    [Fact]
    public void A_session_whose_end_waits_cannot_be_resumed()
    {
        _first.Send(Ask.Create("/a"));
        _second.Send(Ask.Close);

        Assert.Equal(0, _driver.Reattach(_second).SessionId);
    }

    [Fact]
    public void A_client_with_waiting_requests_is_not_read_while_too_many_wait()
    {
        _first.Send(Ask.Create("/a"));
        for (var i = 0; i < 3; i++)
        {
            Assert.True(_driver.Peer.Accepts(_second.Connection));
            _second.Send(Ask.Create("/b", mode: CreateMode.PersistentSequential));
        }

        Assert.False(_driver.Peer.Accepts(_second.Connection));
        _driver.SyncAll();
        Assert.True(_driver.Peer.Accepts(_second.Connection));
        Assert.Equal(3, _second.Replies.Count);
    }
}

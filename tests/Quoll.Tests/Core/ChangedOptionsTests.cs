using Quoll.Core;
using Quoll.Core.Access;
using Quoll.Core.Requests;
using Quoll.Protocol;
using Quoll.Protocol.Sasl;
using Quoll.Tests.Core.Access;

namespace Quoll.Tests.Core;

/// <summary>A peer takes new options while it runs.</summary>
public sealed class ChangedOptionsTests
{
    [Fact]
    public void Requests_that_wait_in_a_throttle_keep_their_order_when_it_is_turned_off()
    {
        var driver = new PeerDriver(new PeerOptions { Throttle = new ThrottleOptions { MaxRequests = 1 } });
        var client = driver.Connect();
        client.Send(Ask.Create("/a"));
        client.Send(Ask.Create("/a/b"));

        driver.Peer.ChangeOptions(new PeerOptions());
        client.Send(Ask.Create("/a/b/c"));
        driver.Jump(0);

        Assert.Equal(3, driver.Unsynced);
        driver.SyncAll();
        Assert.Equal([ErrorCode.Ok, ErrorCode.Ok, ErrorCode.Ok], client.Replies.Select(reply => reply.Error));
    }

    [Fact]
    public void New_limits_on_outstanding_requests_and_on_new_sessions_count_at_once()
    {
        var driver = new PeerDriver();
        var client = driver.Connect();
        client.Send(Ask.Create("/a"));

        driver.Peer.ChangeOptions(new PeerOptions { OutstandingLimit = 0, Admission = new() { Tokens = 1 } });

        Assert.False(driver.Peer.Accepts(client.Connection));
        driver.Connect();
        var second = driver.Open();
        second.SendConnect();
        Assert.True(second.IsClosed);
    }

    [Fact]
    public void Only_users_who_lose_rights_lose_their_connections_and_their_sessions_stay()
    {
        var before = Users("ann:1", "bob:1", "carl:1", "dora:1");
        var driver = new PeerDriver(before with
        {
            SuperSubject = "CN=root",
            Sasl = before.Sasl with { SuperUsers = new HashSet<string> { "dora" } },
        });
        var clients = Array.ConvertAll(["ann", "bob", "carl", "dora"], user =>
        {
            var client = driver.Connect();
            client.Do(Respond(client, user));
            return client;
        });
        clients = [.. clients, driver.Connect(subject: "CN=root"), driver.Connect(subject: "CN=other")];

        Assert.Equal(4, driver.Peer.ChangeOptions(Users("ann:1", "bob:2", "dora:1")));

        driver.Collect();
        Assert.Equal([false, true, true, true, true, false], clients.Select(client => client.IsClosed));
        Assert.Equal([("ip", "127.0.0.1")], driver.Reattach(clients[3]).Identities());
    }

    [Theory]
    [InlineData("bob:1", ErrorCode.Ok)]
    [InlineData("bob:2", ErrorCode.AuthFailed)]
    [InlineData("ann:1", ErrorCode.AuthFailed)]
    public void A_login_that_spans_a_reload_needs_the_present_password(string after, ErrorCode expected)
    {
        var driver = new PeerDriver(Users("bob:1"));
        var client = driver.Connect();
        var response = Respond(client, "bob");

        driver.Peer.ChangeOptions(Users(after));

        Assert.Equal(expected, client.ErrorOf(response));
    }

    [Fact]
    public void Identities_that_were_checked_by_HTTP_before_a_reload_get_no_session_after_it()
    {
        var driver = new PeerDriver(Users("bob:1"));
        var identities = new AccessControl(driver.Options).WithSaslUser("bob", [], driver.Options.Sasl.Users);
        driver.Peer.ChangeOptions(Users("bob:2"));
        var client = driver.Open();
        client.Connection.Identities = identities;

        client.SendConnect();

        Assert.True(client.IsClosed);
    }

    private static PeerOptions Users(params string[] users)
    {
        var passwords = users.Select(user => user.Split(':')).ToDictionary(parts => parts[0], parts => parts[1]);
        return new() { Sasl = new() { Users = new SaslUsers(SaslService.ForClients, passwords, new byte[32]) } };
    }

    private static Ask Token(byte[] token) => new(OpCode.Sasl, new Bytes().Buffer(token).ToArray());

    private static Ask Respond(TestClient client, string user) =>
        Token(new SaslResponder(user, "1").Respond(client.Do(Token([])).Read().Buffer()));
}

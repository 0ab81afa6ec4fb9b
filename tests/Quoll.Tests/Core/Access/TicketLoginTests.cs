using Quoll.Core;
using Quoll.Core.Access;
using Quoll.Core.Clients;
using Quoll.Protocol;
using Quoll.Protocol.Sasl;

namespace Quoll.Tests.Core.Access;

/// <summary>Logins by Kerberos: the host checks the tokens, here with answers that the test chooses.</summary>
public sealed class TicketLoginTests
{
    private static readonly byte[] Ticket = [0x60, 1, 2, 3];
    private readonly PeerDriver _driver = new(Options(WithBob()));

    [Fact]
    public void The_host_checks_each_token_and_the_last_one_gives_an_identity()
    {
        var client = _driver.Connect();

        Assert.Equal([9], TokenIn(Check(client, Ticket, new TicketAnswer([9], null, null))));
        Assert.Equal([8], TokenIn(Check(client, [], new TicketAnswer([8], null, null))));
        Assert.Equal([("ip", "127.0.0.1")], client.Identities());
        Assert.Null(TokenIn(Check(client, [7], new TicketAnswer(null, "alice@REALM", null))));

        Assert.Equal([("ip", "127.0.0.1"), ("sasl", "alice@REALM")], client.Identities());
    }

    [Fact]
    public void A_client_is_not_read_while_its_token_is_checked()
    {
        var (client, other) = (_driver.Connect(), _driver.Connect());
        client.Send(Token(Ticket));

        Assert.False(_driver.Peer.Accepts(client.Connection));
        Assert.True(_driver.Peer.Accepts(other.Connection));
        _driver.Pass(30_000);
        Answer(new TicketAnswer([9], null, null));

        Assert.True(_driver.Peer.Accepts(client.Connection));
        Assert.False(client.IsClosed);
    }

    [Fact]
    public void A_failed_check_closes_the_connection_and_its_reason_is_only_in_the_log()
    {
        var client = _driver.Connect();

        var reply = Check(client, Ticket, new TicketAnswer(null, null, "Clock skew too great"));

        Assert.Equal(ErrorCode.AuthFailed, reply.Error);
        Assert.Null(TokenIn(reply));
        Assert.True(client.IsClosed);
        Assert.Contains(new Notice(NoticeKind.AuthenticationFailed, client.SessionId, 2, "Clock skew too great"), _driver.Notices);
    }

    [Fact]
    public void A_token_that_is_too_long_is_not_checked()
    {
        var client = _driver.Connect();

        Assert.Equal(ErrorCode.AuthFailed, client.ErrorOf(Token([0x60, .. new byte[64 * 1024]])));

        Assert.Empty(_driver.Tickets);
        Assert.True(client.IsClosed);
    }

    [Fact]
    public void A_required_identity_may_come_late_while_its_token_is_checked()
    {
        var driver = new PeerDriver(Options(null) with { EnforcedAuthSchemes = ["sasl"] });
        var client = driver.Connect();
        client.Send(Token(Ticket));

        Assert.False(driver.Peer.RequireIdentity(client.Connection));
        driver.Collect();

        Assert.False(client.IsClosed);
    }

    [Fact]
    public void A_client_whose_token_is_not_checked_in_time_is_disconnected_without_an_answer()
    {
        var driver = new PeerDriver(Options(null, servesFailedClients: true));
        var client = driver.Connect();
        client.Send(Token(Ticket));

        driver.Peer.OnTicketChecked(Assert.Single(driver.Tickets), null);
        driver.Collect();

        Assert.Empty(client.Replies);
        Assert.True(client.IsClosed);
        Assert.Equal(CloseReason.LoginFailed, driver.Notices[^1].Reason);
        Assert.Contains("not check its Kerberos ticket in time", driver.Notices[^2].Text, StringComparison.Ordinal);
    }

    [Fact]
    public void The_result_for_a_client_that_has_left_is_dropped()
    {
        var client = _driver.Connect();
        client.Send(Token(Ticket));
        client.Drop();

        Answer(new TicketAnswer(null, "alice@REALM", null));

        Assert.Empty(client.Replies);
    }

    [Fact]
    public void Users_with_passwords_log_in_beside_those_with_tickets()
    {
        var (alice, bob) = (_driver.Connect(), _driver.Connect());
        Check(alice, Ticket, new TicketAnswer(null, "alice@REALM", null));

        var challenge = bob.Do(Token([])).Read().Buffer();
        bob.Do(Token(new SaslResponder("bob", "bobsecret").Respond(challenge)));

        Assert.Contains(("sasl", "bob"), bob.Identities());
        Assert.Empty(_driver.Tickets);
    }

    [Fact]
    public void Without_users_a_client_that_lets_the_server_begin_gets_an_empty_token()
    {
        var driver = new PeerDriver(Options(null));
        var client = driver.Connect();

        Assert.Equal([], TokenIn(client.Do(Token([])))!);
        client.Send(Token(Ticket));
        Assert.Single(driver.Tickets);

        Assert.Equal(ErrorCode.AuthFailed, driver.Connect().ErrorOf(Token("username"u8.ToArray())));
    }

    private static SaslUsers WithBob() =>
        new(SaslService.ForClients, new Dictionary<string, string> { ["bob"] = "bobsecret" }, new byte[32]);

    private static PeerOptions Options(SaslUsers? users, bool servesFailedClients = false) => new()
    {
        Sasl = new SaslOptions { Users = users, TakesTickets = true, IsInAcls = true, ServesFailedClients = servesFailedClients },
    };

    private static Ask Token(byte[] token) => new(OpCode.Sasl, new Bytes().Buffer(token).ToArray());

    private static byte[]? TokenIn(Reply reply) => reply.Read().Buffer();

    private Reply Check(TestClient client, byte[] token, TicketAnswer answer)
    {
        var xid = client.Send(Token(token));
        Assert.Equal(token, _driver.Tickets[0].Token);
        Answer(answer);
        return Assert.Single(client.Replies, reply => reply.Xid == xid);
    }

    private void Answer(TicketAnswer? answer)
    {
        var check = Assert.Single(_driver.Tickets);
        _driver.Tickets.Clear();
        _driver.Peer.OnTicketChecked(check, answer);
        _driver.Collect();
    }
}

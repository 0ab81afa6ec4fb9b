using System.Text;
using Quoll.Core;
using Quoll.Core.Access;
using Quoll.Core.Sessions;
using Quoll.Protocol;
using Quoll.Tests.Core.Zab;

namespace Quoll.Tests.Core.Sessions;

/// <summary>An operator ends a session. In an ensemble, server 3 leads, and server 4 observes.</summary>
public sealed class EndOnRequestTests
{
    private const string Root = "super:secret";
    private const string Ann = "ann:hers";

    [Theory]
    [InlineData(1, true), InlineData(3, true), InlineData(4, true), InlineData(1, false), InlineData(3, false)]
    public void A_session_ends_wherever_its_client_is_and_whatever_the_secret(long server, bool isConnected)
    {
        var secret = new SessionSecret(new byte[32], SecretUse.Require);
        using var ensemble = KeepingEnsemble.Serves(options => WithSuperuser(options) with { SessionSecret = secret });
        var (holder, other, caller) = (ensemble.Client(server), ensemble.Client(server), SuperuserAt(ensemble, 3));
        ensemble.Ask(holder, Ask.Create("/held", mode: CreateMode.Ephemeral));
        ensemble.Ask(other, Ask.Create("/other", mode: CreateMode.Ephemeral));
        if (!isConnected)
            holder.Drop();

        Assert.Equal((1, null), End(ensemble, caller, holder.SessionId));

        Assert.Equal(["/other"], ensemble.AssertSame());
        Assert.True(holder.IsClosed || !isConnected);
        Assert.Equal((0, null), End(ensemble, caller, holder.SessionId));
        Assert.Equal(ErrorCode.Ok, ensemble.Ask(other, Ask.Create("/later")));
        var back = ensemble[server].Open();
        back.SendConnect(sessionId: holder.SessionId, password: holder.Password);
        ensemble.Run(100);
        Assert.Equal((0, true), (back.SessionId, back.IsClosed));
    }

    [Theory]
    [InlineData(1), InlineData(4)]
    public void Only_the_leader_ends_sessions(long server)
    {
        using var ensemble = KeepingEnsemble.Serves(WithSuperuser);
        var holder = ensemble.Client(server);

        var (count, refusal) = End(ensemble, SuperuserAt(ensemble, server), holder.SessionId);

        Assert.Equal(0, count);
        Assert.Contains("not the leader", refusal, StringComparison.Ordinal);
        Assert.Equal(ErrorCode.Ok, ensemble.Ask(holder, Ask.Create("/later")));
    }

    [Theory]
    [InlineData(1), InlineData(3)]
    public void A_local_session_is_not_ended(long server)
    {
        using var ensemble = KeepingEnsemble.Serves(options => WithSuperuser(options) with { LocalSessions = true });
        var local = ensemble.Client(server);

        Assert.Equal((0, null), End(ensemble, SuperuserAt(ensemble, 3), local.SessionId));

        Assert.Equal(ErrorCode.Ok, ensemble.Ask(local, Ask.Create("/later")));
    }

    [Theory]
    [InlineData("world", 31, false, false)]
    [InlineData("world", 31, true, false)]
    [InlineData("ip", 31, false, false)]
    [InlineData("digest", 15, false, false)]
    [InlineData("digest", 31, false, true)]
    public void The_roots_ACL_must_grant_everything_to_the_caller_by_name(
        string scheme, int permissions, bool skipsAcls, bool mayEnd)
    {
        var server = new PeerDriver(new PeerOptions { SkipAcl = skipsAcls });
        var (holder, caller) = (server.Connect(), server.Connect());
        var id = scheme switch { "world" => "anyone", "ip" => caller.Address, _ => DigestOf(Ann) };
        holder.Do(Ask.SetAcl("/", -1, new AclLine(permissions, scheme, id)));
        caller.Do(Ask.AddAuth("digest", Ann));

        var (count, refusal) = AnswerIn(caller.Do(Request(holder.SessionId)));

        Assert.Equal((mayEnd ? 1 : 0, mayEnd, mayEnd), (count, refusal is null, holder.IsClosed));
    }

    [Theory]
    [InlineData(nameof(SecretUse.Require), false), InlineData(nameof(SecretUse.Require), true)]
    [InlineData(nameof(SecretUse.Give), false), InlineData(nameof(SecretUse.Accept), true)]
    public void With_a_session_secret_an_owner_of_the_root_ends_no_session(string use, bool skipsAcls)
    {
        var secret = new SessionSecret(new byte[32], Enum.Parse<SecretUse>(use));
        var server = new PeerDriver(WithSuperuser(new PeerOptions { SkipAcl = skipsAcls, SessionSecret = secret }));
        var (holder, caller) = (server.Connect(), server.Connect());
        caller.Do(Ask.AddAuth("digest", Ann));
        caller.Do(Ask.SetAcl("/", -1, new AclLine(31, "digest", DigestOf(Ann))));

        var (count, refusal) = AnswerIn(caller.Do(Request(holder.SessionId)));

        Assert.Equal((0, false), (count, holder.IsClosed));
        Assert.Contains("superDigest", refusal, StringComparison.Ordinal);
        caller.Do(Ask.AddAuth("digest", Root));
        Assert.Equal((1, null), AnswerIn(caller.Do(Request(holder.SessionId))));
    }

    [Theory]
    [InlineData(Root, "super at 10.0.0.9"), InlineData(Ann, "ann at 10.0.0.9")]
    [InlineData("\u001b[2J\rbob:his", "?[2J?bob at 10.0.0.9")]
    public void The_log_names_the_identity_that_had_the_permission_and_no_expiry_is_counted(string login, string named)
    {
        var server = new PeerDriver(WithSuperuser(new PeerOptions()));
        var (holder, caller) = (server.Connect(), server.Connect(address: "10.0.0.9"));
        holder.Do(Ask.SetAcl("/", -1, new AclLine(31, "digest", DigestOf(login == Root ? Ann : login))));
        caller.Do(Ask.AddAuth("digest", "a-password-without-a-user"));
        caller.Do(Ask.AddAuth("digest", login));

        caller.Do(Request(holder.SessionId));

        var notice = Assert.Single(server.Notices, notice => notice.Kind == NoticeKind.SessionEndRequested);
        Assert.Equal((holder.SessionId, named), (notice.Id, notice.Text));
        Assert.DoesNotContain(server.Notices, notice => notice.Kind == NoticeKind.SessionExpired);
    }

    [Fact]
    public void A_caller_can_end_its_own_session_between_its_other_requests()
    {
        var server = new PeerDriver(WithSuperuser(new PeerOptions()));
        var (caller, other) = (server.Connect(), server.Connect());
        caller.Do(Ask.AddAuth("digest", Root));

        caller.Send(Ask.Create("/before", mode: CreateMode.Ephemeral));
        caller.Send(Request(caller.SessionId));
        caller.Send(Ask.Create("/after", mode: CreateMode.Ephemeral));
        server.SyncAll();

        Assert.True(caller.IsClosed);
        Assert.Equal(["zookeeper"], other.ChildrenOf("/"));
    }

    [Fact]
    public void A_full_disk_delays_the_end_until_there_is_space()
    {
        var server = new PeerDriver(WithSuperuser(new PeerOptions()));
        var (holder, caller) = (server.Connect(), server.Connect());
        caller.Do(Ask.AddAuth("digest", Root));

        server.Peer.OnDiskRoom(false);
        Assert.Equal((0, "the leader's disk is full"), AnswerIn(caller.Do(Request(holder.SessionId))));
        server.Peer.OnDiskRoom(true);

        Assert.Equal((1, null), AnswerIn(caller.Do(Request(holder.SessionId))));
        Assert.True(holder.IsClosed);
    }

    private static string DigestOf(string login) => new AccessControl(new PeerOptions()).DigestOf(login);

    private static PeerOptions WithSuperuser(PeerOptions options) => options with { SuperDigest = DigestOf(Root) };

    private static TestClient SuperuserAt(SteppedEnsemble ensemble, long server)
    {
        var client = ensemble.Client(server);
        client.Do(Ask.AddAuth("digest", Root));
        return client;
    }

    private static Ask Request(long session) => new(OpCode.Maintain, new Bytes().Int(4).Long(session).ToArray());

    private static (int Count, string? Refusal) End(SteppedEnsemble ensemble, TestClient caller, long session)
    {
        Assert.Equal(ErrorCode.Ok, ensemble.Ask(caller, Request(session)));
        ensemble.Run(100);
        return AnswerIn(caller.Replies[^1]);
    }

    private static (int Count, string? Refusal) AnswerIn(Reply reply)
    {
        var reader = reply.Read();
        return (reader.Int(), reader.Buffer() is { } text ? Encoding.UTF8.GetString(text) : null);
    }
}

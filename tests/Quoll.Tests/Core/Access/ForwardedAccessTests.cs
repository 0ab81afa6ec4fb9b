using Quoll.Core;
using Quoll.Protocol;
using Quoll.Tests.Core.Zab;

namespace Quoll.Tests.Core.Access;

/// <summary>
/// The leader decides whether a client may make a change, by the identities that the client's own server sends. Every way to the leader is
/// here; servers without a leader refuse all changes (<see cref="ReadOnlyTests"/>), and standalone servers have <see cref="AccessTests"/>.
/// </summary>
public sealed class ForwardedAccessTests
{
    private const string Bob = "bob:fyVmFCwVbTJYrznoSu1koqYEYF0=";

    /// <summary>Server 3 leads, 1 follows, and 4 observes: the leader or, if that is set, a follower.</summary>
    [Theory]
    [InlineData(3)]
    [InlineData(1)]
    [InlineData(4)]
    [InlineData(4, true)]
    [InlineData(3, false, true)]
    [InlineData(1, false, true)]
    public void Changes_without_the_permission_are_refused(long server, bool followersServe = false, bool isLocal = false)
    {
        using var ensemble = Begin(followersServe, isLocal);
        var bob = ensemble.Client(server);
        Assert.Equal(ErrorCode.Ok, ensemble.Ask(bob, Ask.AddAuth("digest", "bob:secret")));
        Assert.Equal(ErrorCode.Ok, ensemble.Ask(bob, Ask.Create("/bobs", "x", CreateMode.Persistent, new AclLine(31, "digest", Bob))));
        Assert.Equal(ErrorCode.Ok, ensemble.Ask(bob, Ask.Create("/bobs/a")));
        var eve = ensemble.Client(server);

        Ask[] changes =
        [
            Ask.Create("/bobs/b"), Ask.Create2("/bobs/b"), Ask.Create("/bobs/b", mode: CreateMode.Ephemeral),
            Ask.CreateContainer("/bobs/b"), Ask.CreateTtl("/bobs/b", 1000), Ask.Delete("/bobs/a"), Ask.SetData("/bobs", "y"),
            Ask.SetAcl("/bobs", -1, AclLine.Open),
        ];
        Assert.All(changes, change => Assert.Equal(ErrorCode.NoAuth, ensemble.Ask(eve, change)));

        // A multi cannot have a setACL.
        Assert.All(changes.SkipLast(1), change => Assert.Equal(ErrorCode.NoAuth, ErrorInMulti(ensemble, eve, change)));
        Assert.Equal(ErrorCode.NoAuth, ErrorInMulti(ensemble, eve, Ask.Check("/bobs", -1)));
        Assert.Equal(["/bobs", "/bobs/a"], ensemble.AssertSame());

        Assert.Equal(ErrorCode.Ok, ensemble.Ask(bob, Ask.SetData("/bobs", "y", version: 0)));
        Assert.Equal(ErrorCode.Ok, ensemble.Ask(bob, Ask.SetAcl("/bobs", 0, AclLine.Open)));
        Assert.Equal(ErrorCode.Ok, ensemble.Ask(eve, Ask.Delete("/bobs/a")));
    }

    [Fact]
    public void A_resumed_session_has_no_identity_of_its_old_connection()
    {
        using var ensemble = Begin(followersServe: false, isLocal: false);
        var bob = ensemble.Client(1);
        Assert.Equal(ErrorCode.Ok, ensemble.Ask(bob, Ask.AddAuth("digest", "bob:secret")));
        Assert.Equal(ErrorCode.Ok, ensemble.Ask(bob, Ask.Create("/bobs", "x", CreateMode.Persistent, new AclLine(31, "digest", Bob))));

        foreach (var server in (long[])[3, 2, 1])
        {
            var resumed = ensemble[server].Open();
            resumed.SendConnect(10_000, bob.SessionId, bob.Password);
            ensemble.Run();
            Assert.Equal(bob.SessionId, resumed.SessionId);
            Assert.Equal(ErrorCode.NoAuth, ensemble.Ask(resumed, Ask.SetData("/bobs", "y")));
        }
    }

    /// <summary>Sends a multi of an allowed change and this one, and returns the error of the second.</summary>
    private static ErrorCode ErrorInMulti(SteppedEnsemble ensemble, TestClient client, Ask change)
    {
        ensemble.Ask(client, Ask.Multi(Ask.Create("/eves"), change));
        var reader = client.Replies[^1].Read();
        for (var part = 0; part < 2; part++)
        {
            Assert.Equal((-1, false), (reader.Int(), reader.Bool()));
            reader.Int();
            if (part == 0)
                Assert.Equal(0, reader.Int());
        }

        return (ErrorCode)reader.Int();
    }

    private static SteppedEnsemble Begin(bool followersServe, bool isLocal)
    {
        var ensemble = new SteppedEnsemble(SteppedServer.Config(3, observers: 1), Adjust);
        ensemble.Run();
        return ensemble;

        PeerOptions Adjust(PeerOptions options) => options with
        {
            FollowersServeObservers = followersServe,
            LocalSessions = isLocal,
            UpgradesLocalSessions = isLocal,
            ExtendedTypesEnabled = true,
        };
    }
}

using Quoll.Core;
using Quoll.Protocol;

namespace Quoll.Tests.Core.Zab;

/// <summary>The report of <c>inheritAcls</c> in an ensemble. Server 3 leads, and server 4 observes.</summary>
public sealed class InheritanceReportTests
{
    private static readonly AclLine Owner = new(31, "ip", "127.0.0.1");

    public static TheoryData<long, bool> Members =>
        new() { { 1, false }, { 3, false }, { 4, false }, { 1, true }, { 4, true } };

    [Theory]
    [MemberData(nameof(Members))]
    public void A_member_reports_the_value_of_its_leader_and_its_own_apart(long server, bool followersServe)
    {
        using var ensemble = Serves(id => id == 3 ? "" : "/own", followersServe);
        var client = ensemble.Client(server);
        Assert.Null(Read(client));

        Reload(ensemble, 3, "/app");
        ensemble.Run(100);

        Assert.Equal("/app", Read(client));
        Assert.Equal(server == 3 ? null : "/own", Read(client, AclInheritance.OwnValuePath));
    }

    [Theory]
    [MemberData(nameof(Members))]
    public void A_create_that_is_under_way_when_a_path_is_removed_still_inherits(long server, bool followersServe)
    {
        using var ensemble = Serves(_ => "/app,/other", followersServe);
        var (relying, other) = (ensemble.Client(server), ensemble.Client(server));
        Assert.Equal("/app,/other", Read(relying));
        relying.Heard.Clear();

        relying.Send(Ask.Create("/app/early"));
        Reload(ensemble, 3, "/other");
        ensemble.Run(100);

        Assert.Equal(ErrorCode.Ok, relying.Replies[0].Error);
        Assert.Equal((true, false), (relying.IsClosed, other.IsClosed));
        Assert.Equal(ErrorCode.Ok, ensemble.Ask(other, Ask.Create("/app/late")));
        Assert.Equal([Owner], AclOf(other, "/app/early"));
        Assert.Equal([AclLine.Open], AclOf(other, "/app/late"));
    }

    [Fact]
    public void The_leader_applies_a_removed_path_until_a_slow_follower_has_heard_of_it()
    {
        using var ensemble = Serves(_ => "/app", followersServe: false);
        var relying = ensemble.Client(1);
        Read(relying);

        ensemble.Mute(3, 1);
        Reload(ensemble, 3, "");
        ensemble.Run(100);
        relying.Send(Ask.Create("/app/a"));
        ensemble.Run(100);

        Assert.Equal([Owner], AclOf(ensemble.Client(3), "/app/a"));
    }

    [Theory]
    [InlineData(3, "/app,/other"), InlineData(3, "/"), InlineData(3, "/app"), InlineData(1, "")]
    public void A_reload_that_takes_no_path_from_the_leader_closes_nothing(long reloaded, string roots)
    {
        using var ensemble = Serves(_ => "/app", followersServe: false);
        var client = ensemble.Client(1);
        Read(client);

        Reload(ensemble, reloaded, roots);
        ensemble.Run(100);

        Assert.Equal(reloaded == 3 ? roots : "/app", Read(client));
    }

    [Theory]
    [InlineData(1, false), InlineData(2, false), InlineData(4, false), InlineData(4, true)]
    public void A_new_leader_without_the_path_gets_no_create_that_relied_on_it(long server, bool followersServe)
    {
        using var ensemble = Serves(id => id == 3 ? "/app" : "", followersServe);
        var (relying, other) = (ensemble.Client(server), ensemble.Client(server));
        Read(relying);

        ensemble.CutOff(3);
        relying.Send(Ask.Create("/app/a"));
        ensemble.Crash(3);
        ensemble.Run(500);

        Assert.Equal((true, false), (relying.IsClosed, other.IsClosed));
        Assert.Contains(ensemble[server].Notices, notice => notice.Fallback == Fallback.InheritanceEnded);
        Assert.Empty(other.ChildrenOf("/app"));
        Assert.Null(Read(other));
    }

    [Fact]
    public void A_new_leader_with_the_path_keeps_the_connection()
    {
        using var ensemble = Serves(_ => "/app", followersServe: false);
        var client = ensemble.Client(1);
        Read(client);

        KeepingEnsemble.HandOver(ensemble, 3, 2);

        Assert.Equal("/app", Read(client));
    }

    private static SteppedEnsemble Serves(Func<long, string> rootsOf, bool followersServe)
    {
        var ensemble = KeepingEnsemble.Serves(options =>
            options with { InheritAcls = Parse(rootsOf(options.ServerId)), FollowersServeObservers = followersServe });
        Assert.Equal(
            ErrorCode.Ok, ensemble.Ask(ensemble.Client(3), Ask.Create("/app", "", CreateMode.Persistent, Owner)));
        return ensemble;
    }

    private static void Reload(SteppedEnsemble ensemble, long server, string roots) =>
        ensemble[server].Do(peer => peer.ChangeOptions(new PeerOptions { InheritAcls = Parse(roots) }));

    private static AclInheritance? Parse(string roots) => AclInheritance.TryParse(roots, out var rule) ? rule : null;

    private static string? Read(TestClient client, string path = AclInheritance.ReportPath) =>
        client.Call(Ask.GetAcl(path)) is { Error: ErrorCode.Ok } reply ? reply.Read().Acl()[0].Id : null;

    private static AclLine[] AclOf(TestClient client, string path) => client.Do(Ask.GetAcl(path)).Read().Acl();
}

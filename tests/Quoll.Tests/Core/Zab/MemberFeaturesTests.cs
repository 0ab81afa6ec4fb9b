using Quoll.Core;
using Quoll.Protocol;

namespace Quoll.Tests.Core.Zab;

/// <summary>ClickHouse's extensions in an ensemble. Server 3 leads, and server 4 observes.</summary>
public sealed class MemberFeaturesTests
{
    [Theory]
    [InlineData(1, false)]
    [InlineData(3, false)]
    [InlineData(4, false)]
    [InlineData(1, true)]
    [InlineData(4, true)]
    public void The_flags_are_announced_only_while_all_members_have_the_key(long server, bool followersServe)
    {
        using var ensemble = Serves(without: server, followersServe);
        Assert.Empty(Announcing(ensemble));

        Restart(ensemble, server, hasKey: true);
        Assert.Equal([1, 2, 3, 4], Announcing(ensemble));

        Restart(ensemble, server, hasKey: false);
        Assert.Empty(Announcing(ensemble));
    }

    [Fact]
    public void The_flag_for_ttl_znodes_needs_them_on_all_members()
    {
        using var ensemble = KeepingEnsemble.Serves(
            options => options with { ClickHouseExtensions = true, ExtendedTypesEnabled = options.ServerId != 4 });

        var flags = ensemble.Client(1).Do(Ask.GetData("/keeper/feature_flags")).Read().Buffer();

        Assert.Equal([0b1111_1001, 0b1000_0100], flags);
    }

    [Theory]
    [InlineData(1, false)]
    [InlineData(2, false)]
    [InlineData(4, false)]
    [InlineData(4, true)]
    public void The_flags_and_unanswered_changes_outlive_the_leader(long server, bool followersServe)
    {
        using var ensemble = Serves(without: 0, followersServe);
        var client = ensemble.Client(server);

        ensemble.CutOff(3);
        client.Send(Ask.CreateIfNotExists("/a"));
        client.Send(Ask.Multi(Ask.CreateIfNotExists("/a/b"), Ask.CreateIfNotExists("/c")));
        client.Send(Ask.CheckNotExists("/a/b"));
        client.Send(Ask.RemoveRecursive("/a"));
        ensemble.Crash(3);
        ensemble.Run(500);

        Assert.Equal(
            [ErrorCode.Ok, ErrorCode.Ok, ErrorCode.NodeExists, ErrorCode.Ok],
            client.Replies.Select(reply => reply.Error));
        Assert.Equal(["c", "zookeeper"], client.ChildrenOf("/"));
        Assert.Equal([1, 2, 4], Announcing(ensemble));
    }

    [Fact]
    public void A_new_leader_without_the_key_gets_no_such_change()
    {
        using var ensemble = Serves(without: 2, followersServe: false);
        var client = ensemble.Client(1);

        ensemble.CutOff(3);
        client.Send(Ask.CreateIfNotExists("/a"));
        ensemble.Crash(3);
        ensemble.Run(500);

        Assert.True(client.IsClosed);
        Assert.Empty(client.Heard);
        Assert.Contains(ensemble[1].Notices, notice => notice.Fallback == Fallback.ExtensionsEnded);
        var next = ensemble.Client(1);
        Assert.Equal(ErrorCode.Unimplemented, next.ErrorOf(Ask.CreateIfNotExists("/a")));
    }

    [Theory]
    [InlineData(1, false)]
    [InlineData(4, false)]
    [InlineData(4, true)]
    public void The_leader_executes_none_for_a_server_without_the_key(long server, bool followersServe)
    {
        using var ensemble = Serves(without: server, followersServe);

        var error = ensemble.Ask(ensemble.Client(server), Ask.Multi(Ask.CreateIfNotExists("/a")));

        Assert.Equal(ErrorCode.MarshallingError, error);
        Assert.Empty(ensemble.AssertSame());
    }

    [Theory]
    [InlineData(true, ErrorCode.Ok)]
    [InlineData(false, ErrorCode.EphemeralOnLocalSession)]
    public void A_local_session_must_be_upgraded_for_an_ephemeral_znode(bool upgrades, ErrorCode error)
    {
        using var ensemble = KeepingEnsemble.Serves(options =>
            options with { ClickHouseExtensions = true, LocalSessions = true, UpgradesLocalSessions = upgrades });
        var create = Ask.CreateIfNotExists("/e", mode: CreateMode.Ephemeral);

        foreach (var ask in (Ask[])[create, Ask.Multi(Ask.RemoveRecursive("/e"), create)])
        {
            var client = ensemble.Client(1);
            Assert.Equal(error, ensemble.Ask(client, ask));
            ensemble.Ask(client, Ask.Close);
            Assert.Empty(ensemble.AssertSame());
        }
    }

    private static SteppedEnsemble Serves(long without, bool followersServe) => KeepingEnsemble.Serves(options =>
        options with { ClickHouseExtensions = options.ServerId != without, FollowersServeObservers = followersServe });

    private static void Restart(SteppedEnsemble ensemble, long server, bool hasKey)
    {
        ensemble.Crash(server);
        ensemble[server].Adjust(options => options with { ClickHouseExtensions = hasKey });
        ensemble.Start(server);
        ensemble.Run();
    }

    private static int[] Announcing(SteppedEnsemble ensemble) =>
        [.. Enumerable.Range(1, 4).Where(id => ensemble[id].IsUp && ensemble.Client(id).Sees("/keeper/feature_flags"))];
}

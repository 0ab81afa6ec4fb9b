using Quoll.Core;
using Quoll.Protocol;
using static Quoll.Tests.Core.Zab.KeepingEnsemble;

namespace Quoll.Tests.Core.Zab;

/// <summary>Handovers, orderly stops and shed connections. Server 3 leads, and server 4 observes.</summary>
public sealed class HandoverTests
{
    private const long FarewellZxid = -2;

    [Fact]
    public void A_handover_needs_no_election_and_each_server_keeps_its_clients()
    {
        using var ensemble = Serves();
        long[] servers = [1, 2, 3, 4];
        var clients = Array.ConvertAll(servers, ensemble.Client);
        Array.ForEach(servers, server => ensemble[server].Notices.Clear());
        Array.ForEach(clients, client => client.Send(Ask.Create($"/{client.SessionId}")));

        HandOver(ensemble, 3, 1);

        Assert.All(clients, client => Assert.Equal(ErrorCode.Ok, Assert.Single(client.Replies).Error));
        Assert.DoesNotContain(clients, client => client.IsClosed);
        Assert.DoesNotContain(
            servers.SelectMany(server => ensemble[server].Notices), notice => notice.Kind == NoticeKind.Looking);
        Assert.Equal(4, ensemble.AssertSame().Length);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_leader_hands_over_while_its_own_disk_lacks_confirmed_writes(bool crashes)
    {
        using var ensemble = Serves();
        var client = ensemble.Client(2);
        ensemble.HangDisk(3);
        Assert.Equal(ErrorCode.Ok, ensemble.Ask(client, Ask.Create("/a")));

        HandOver(ensemble, 3, 1);

        Assert.Equal(ErrorCode.Ok, ensemble.Ask(client, Ask.Create("/b")));
        Assert.False(ensemble[3].Peer.Serves);
        if (crashes)
            ensemble.Crash(3);
        ensemble.RepairDisk(3);
        if (crashes)
            ensemble.Start(3);
        ensemble.Run();
        Assert.NotNull(ensemble[1].Peer.LeadsInEpoch);
        Assert.Equal(["/a", "/b"], ensemble.AssertSame());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_leader_that_answers_only_from_its_log_waits_for_its_disk_and_then_names_the_successor(bool hangs)
    {
        using var ensemble = Serves(options => options with { KeepsConnections = false });
        var client = ensemble.Client(3);
        ensemble[3].Do(peer => peer.StopAnsweringAhead());
        ensemble.HangDisk(3);
        client.Send(Ask.Create("/a"));

        ensemble[3].Do(peer => Assert.Null(peer.HandOver(1)));
        ensemble.Run(100);
        if (!hangs)
            ensemble.RepairDisk(3);
        ensemble.Run(PeerOptions.DefaultLeaderTimeout + 400);

        Assert.Equal(hangs ? 0 : 1, client.Replies.Count);
        Assert.NotNull(ensemble[1].Peer.LeadsInEpoch);
    }

    [Theory]
    [InlineData(3, "server 3 is already the leader")]
    [InlineData(4, "server 4 is not a voter")]
    [InlineData(9, "server 9 is not a voter")]
    [InlineData(1, "server 1 is not connected to the leader as a follower")]
    public void A_leader_refuses_a_server_that_cannot_lead(long next, string why)
    {
        using var ensemble = Serves();
        var epoch = ensemble[3].Peer.LeadsInEpoch;
        ensemble.Crash(1);

        ensemble[3].Do(peer => Assert.Equal(why, peer.HandOver(next)));
        ensemble.Run(2_000);

        Assert.Equal(epoch, ensemble[3].Peer.LeadsInEpoch);
    }

    [Theory]
    [InlineData(1, 2)]
    [InlineData(2, 1)]
    public void A_leader_refuses_a_server_until_the_other_followers_reach_it(long reporter, long other)
    {
        using var ensemble = Serves();
        ensemble[reporter].Do(peer => peer.OnReachable(other, false));
        ensemble.Run(100);

        ensemble[3].Do(peer => Assert.Equal("server 1 cannot reach server 2", peer.HandOver(2)));

        ensemble[reporter].Do(peer => peer.OnReachable(other, true));
        ensemble.Run(100);
        HandOver(ensemble, 3, 2);
    }

    [Fact]
    public void A_leader_that_stops_names_a_successor_that_all_followers_reach()
    {
        using var ensemble = Serves(voters: 5);
        ensemble[1].Do(peer => peer.OnReachable(4, false));
        ensemble.Run(100);

        ensemble[5].Do(peer => peer.BeginStop());
        ensemble.Run(100);

        Assert.NotNull(ensemble[3].Peer.LeadsInEpoch);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_leader_stops_although_a_write_waits_behind_a_sync_and_nothing_commits(bool keepsConnections)
    {
        using var ensemble = Serves(options => options with { KeepsConnections = keepsConnections });
        var (busy, idle) = (ensemble.Client(3), ensemble.Client(3));
        idle.Do(Ask.Exists("/"));
        ensemble.HangDisk(1);
        ensemble.HangDisk(2);
        Array.ForEach([Ask.Create("/a"), Ask.Sync("/"), Ask.Create("/b")], request => busy.Send(request));

        ensemble[3].Do(peer => peer.BeginStop());
        ensemble.Run(6_000);

        Assert.True(ensemble[3].Peer.HasLeft && busy.IsClosed && idle.IsClosed);
        Assert.Empty(busy.Replies);
        Assert.Equal(FarewellZxid, idle.Replies[^1].Zxid);
    }

    [Fact]
    public void A_leader_refuses_a_server_whose_disk_hangs()
    {
        using var ensemble = Serves();
        var client = ensemble.Client(3);
        ensemble.Mute(1, 3);
        ensemble.Ask(client, Ask.Create("/a"));
        ensemble.Run(1_000);

        ensemble[3].Do(peer => Assert.Equal("server 1 is not in sync", peer.HandOver(1)));
    }

    [Fact]
    public void If_the_successor_does_not_answer_the_servers_elect_and_keep_their_clients()
    {
        using var ensemble = Serves();
        var client = ensemble.Client(2);
        ensemble.Freeze(1);

        ensemble[3].Do(peer => Assert.Null(peer.HandOver(1)));
        client.Send(Ask.Create("/a"));
        ensemble.Run(PeerOptions.DefaultLeaderTimeout + 400);

        Assert.Equal(ErrorCode.Ok, Assert.Single(client.Replies).Error);
        Assert.False(client.IsClosed);
    }

    [Fact]
    public void A_distant_leader_that_stops_names_its_successor_to_all()
    {
        using var ensemble = Serves();
        TestClient[] clients = [ensemble[1].Client(4_000), ensemble[2].Client(4_000), ensemble[4].Client(4_000)];
        ensemble.Run(0);
        ensemble[1].Notices.Clear();
        ensemble[3].Wires.ForEach(wire => wire.Delay = wire.Other!.Delay = 200);

        ensemble[3].Do(peer => peer.BeginStop());
        ensemble.Run(2_500);

        Assert.NotNull(ensemble[2].Peer.LeadsInEpoch);
        Assert.DoesNotContain(clients, client => client.IsClosed);
        Assert.DoesNotContain(ensemble[1].Notices, notice => notice.Kind == NoticeKind.Looking);
    }

    [Fact]
    public void Attempts_for_a_preferred_leader_become_rarer_until_it_has_led_for_one_delay()
    {
        using var ensemble = Serves(options => options with { PreferredLeaders = [1], PreferredLeaderDelay = 6_000 });
        ensemble.Run(4_000);

        HandOver(ensemble, 1, 3);
        ensemble.Run(22_000);
        Assert.NotNull(ensemble[3].Peer.LeadsInEpoch);
        ensemble.Run(12_000);
        HandOver(ensemble, 1, 3);
        ensemble.Run(9_000);

        Assert.NotNull(ensemble[1].Peer.LeadsInEpoch);
    }

    [Fact]
    public void A_leader_hands_over_to_a_preferred_server_that_has_been_in_sync_for_long_enough()
    {
        using var ensemble = Serves(
            options => options with { PreferredLeaders = [4, 1, 2], PreferredLeaderDelay = 20_000 });
        ensemble.Run(10_000);
        Assert.NotNull(ensemble[3].Peer.LeadsInEpoch);

        ensemble.Run(10_000);
        var epoch = ensemble[1].Peer.LeadsInEpoch;
        ensemble.Run(60_000);

        Assert.NotNull(epoch);
        Assert.Equal(epoch, ensemble[1].Peer.LeadsInEpoch);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    [InlineData(4)]
    public void A_server_that_stops_answers_what_it_has_read_and_then_says_farewell(long server)
    {
        using var ensemble = Serves(options => options with { Throttle = new() { MaxRequests = 1 } });
        var client = ensemble.Client(server);
        int[] xids = [client.Send(Ask.Create("/a")), client.Send(Ask.Sync("/")), client.Send(Ask.Create("/b"))];

        ensemble[server].Do(peer => peer.BeginStop());
        Assert.False(ensemble[server].Peer.Accepts(client.Connection));
        Assert.False(ensemble[server].Peer.HasLeft);
        ensemble.Run(100);

        Assert.Equal([.. xids, ReservedXid.Ping], client.Replies.Select(reply => reply.Xid));
        Assert.Equal(FarewellZxid, client.Replies[^1].Zxid);
        Assert.True(client.IsClosed && ensemble[server].Peer.HasLeft);
        Assert.NotNull(ensemble[server == 3 ? 2 : 3].Peer.LeadsInEpoch);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public void A_stop_without_a_quorum_ends_in_time_and_says_no_farewell(long server)
    {
        using var ensemble = Serves();
        var client = ensemble.Client(server);
        ensemble.CutOff(server);
        client.Send(Ask.Create("/a"));

        ensemble[server].Do(peer => peer.BeginStop());
        ensemble.Run(4_100);

        Assert.True(ensemble[server].Peer.HasLeft);
        Assert.True(client.IsClosed);
        Assert.Empty(client.Replies);
    }

    [Fact]
    public void A_client_that_may_be_logging_in_gets_no_farewell()
    {
        using var ensemble = Serves();
        var client = ensemble.Client(1);
        ensemble.Ask(client, Ask.AddAuth("digest", "ann:secret"));
        client.Heard.Clear();

        ensemble[1].Do(peer => peer.BeginStop());
        ensemble.Run(0);

        Assert.True(client.IsClosed);
        Assert.Empty(client.Heard);
    }

    [Fact]
    public void A_server_sheds_no_local_session_because_it_would_end()
    {
        using var ensemble = Serves(options => options with { LocalSessions = true });
        var client = ensemble.Client(1);

        ensemble[1].Do(peer => Assert.Equal(0, peer.Shed(100)));
        ensemble.Run(0);

        Assert.False(client.IsClosed);
    }

    [Fact]
    public void A_server_sheds_idle_clients_first_and_owners_of_ephemeral_znodes_last()
    {
        using var ensemble = Serves();
        var (owner, busy, idle) = (ensemble.Client(1), ensemble.Client(1), ensemble.Client(1));
        ensemble.Ask(owner, Ask.Create("/lock", mode: CreateMode.Ephemeral));
        ensemble.Ask(owner, Ask.Ping);
        ensemble.Ask(busy, Ask.GetData("/"));
        ensemble.Ask(idle, Ask.Ping);

        ensemble[1].Do(peer => Assert.Equal(1, peer.Shed(33)));
        ensemble.Run(0);
        Assert.Equal([false, false, true], (bool[])[owner.IsClosed, busy.IsClosed, idle.IsClosed]);
        var xid = busy.Send(Ask.Create("/a"));
        ensemble[1].Do(peer => Assert.Equal(1, peer.Shed(50)));
        ensemble.Run(0);

        Assert.Equal([false, true], (bool[])[owner.IsClosed, busy.IsClosed]);
        Assert.Equal([xid, ReservedXid.Ping], busy.Replies.TakeLast(2).Select(reply => reply.Xid));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void Maintenance_needs_the_permission_to_write_the_ensemble_configuration(int action)
    {
        using var ensemble = Serves();
        var (stranger, other) = (ensemble.Client(3), ensemble.Client(3));

        var error = ensemble.Ask(stranger, new Ask(OpCode.Maintain, new Bytes().Int(action).Long(1).ToArray()));
        ensemble.Run(500);

        Assert.Equal(ErrorCode.NoAuth, error);
        Assert.NotNull(ensemble[3].Peer.LeadsInEpoch);
        Assert.False(other.IsClosed);
    }
}

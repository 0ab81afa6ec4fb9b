using Quoll.Core;
using Quoll.Protocol;
using static Quoll.Tests.Core.Zab.KeepingEnsemble;

namespace Quoll.Tests.Core.Zab;

/// <summary>
/// Connections outlive an election, or are closed for a reason. Server 3 leads, and server 4 observes.
/// </summary>
public sealed class KeptConnectionTests
{
    [Theory]
    [InlineData(1, false)]
    [InlineData(2, false)]
    [InlineData(4, false)]
    [InlineData(4, true)]
    public void Requests_that_the_leader_never_received_run_once_and_in_order(long server, bool followersServe)
    {
        using var ensemble = Serves(options => options with { FollowersServeObservers = followersServe });
        var client = ensemble.Client(server);
        ensemble.Ask(client, Ask.Exists("/a", watch: true));
        client.Heard.Clear();

        ensemble.CutOff(3);
        Ask[] requests = [Ask.Create("/a"), Ask.Create("/a"), Ask.Sync("/"), Ask.GetData("/b"), Ask.Create("/b")];
        var xids = Array.ConvertAll(requests, request => client.Send(request));
        ensemble.Crash(3);
        ensemble.Run(500);

        Assert.False(client.IsClosed);
        Assert.Equal(new Seen(EventType.NodeCreated, "/a"), client.Heard[0]);
        Assert.Equal(xids, client.Replies.Select(reply => reply.Xid));
        Assert.Equal(
            [ErrorCode.Ok, ErrorCode.NodeExists, ErrorCode.Ok, ErrorCode.NoNode, ErrorCode.Ok],
            client.Replies.Select(reply => reply.Error));
    }

    [Fact]
    public void The_reply_to_an_uncommitted_change_waits_for_the_next_leader()
    {
        using var ensemble = Serves();
        var client = ensemble.Client(1);
        ensemble.Mute(3, 2);
        client.Send(Ask.Create("/a"));
        client.Send(Ask.Close);
        DeliverRequests(ensemble, 1);
        ensemble.DeliverProposals(3, [1]);

        ensemble.Crash(3);
        Assert.Equal(["/a"], ensemble[1].ZnodesOnDisk());
        Assert.Empty(client.Heard);
        Assert.False(client.IsClosed);
        ensemble.Run(500);

        Assert.Equal([ErrorCode.Ok, ErrorCode.Ok], client.Replies.Select(reply => reply.Error));
        Assert.True(client.IsClosed);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_change_is_not_sent_again_after_its_client_has_moved(bool movesBeforeElection)
    {
        using var ensemble = Serves(voters: 5);
        var old = ensemble.Client(1);
        ensemble.CutOff(1);
        old.Send(Ask.Create("/late"));
        if (!movesBeforeElection)
            Depose(ensemble, 5);

        var moved = Resume(ensemble, old, 2);
        if (movesBeforeElection)
            Depose(ensemble, 5);
        ensemble.Part(1);
        ensemble.Heal();
        ensemble.Join(1);
        ensemble.Run(500);

        Assert.True(old.IsClosed);
        Assert.False(moved.IsClosed);
        Assert.Empty(ensemble.AssertSame());
    }

    [Fact]
    public void A_follower_that_missed_a_move_to_an_observer_forwards_the_sessions_changes_after_an_election()
    {
        using var ensemble = Serves(options => options with { FollowersServeObservers = true });
        var follower = 3 - ensemble[4].Peer.Follows!.Value;
        var old = ensemble.Client(follower);
        ensemble.CutOff(follower);
        old.Send(Ask.Create("/late"));
        var moved = Resume(ensemble, old, 4);

        ensemble.Crash(3);
        ensemble.Part(follower);
        ensemble.Heal();
        ensemble.Join(follower);
        ensemble.Run(700);

        Assert.Equal(follower, ensemble[4].Peer.Follows);
        Assert.True(old.IsClosed);
        Assert.Equal(ErrorCode.Ok, ensemble.Ask(moved, Ask.Create("/a")));
        Assert.Equal(["/a"], ensemble.AssertSame());
    }

    [Fact]
    public void A_local_session_outlives_an_election_and_is_upgraded_before_its_ephemeral_znode()
    {
        using var ensemble = Serves(options => options with { LocalSessions = true, UpgradesLocalSessions = true });
        var client = ensemble.Client(1);
        ensemble.CutOff(3);
        client.Send(Ask.Create("/e", mode: CreateMode.Ephemeral));

        ensemble.Crash(3);
        ensemble.Run(500);

        Assert.Equal(ErrorCode.Ok, Assert.Single(client.Replies).Error);
        Assert.True(ensemble[2].Peer.HasSession(client.SessionId));
    }

    [Fact]
    public void The_session_of_an_observers_client_lives_on_under_a_follower_that_never_saw_it_begin()
    {
        using var ensemble = Serves(options => options with { FollowersServeObservers = true });
        var client = ensemble.Client(4);

        Depose(ensemble, 3);
        for (var passed = 0; passed < 3 * client.Timeout; passed += 1_000)
        {
            client.Send(Ask.Ping);
            ensemble.Run(1_000);
        }

        Assert.False(client.IsClosed);
        Assert.True(ensemble[2].Peer.HasSession(client.SessionId));
    }

    [Fact]
    public void A_server_that_stood_still_does_not_answer_a_client_whose_session_may_be_expiring()
    {
        using var ensemble = Serves(voters: 5);
        var client = ensemble.Client(1);
        ensemble.Freeze(1);
        HandOver(ensemble, 5, 4);
        ensemble.Run(client.Timeout + 1_200);

        ensemble.Heal();
        ensemble.Run(300);
        Assert.False(client.IsClosed);
        client.Send(Ask.Ping);

        Assert.Empty(client.Replies);
        Assert.True(client.IsClosed);
    }

    [Fact]
    public void A_server_without_a_quorum_releases_its_clients_after_a_quarter_of_their_timeout()
    {
        using var ensemble = Serves();
        var client = ensemble.Client(1);

        ensemble.Crash(2, 3);
        ensemble.Run((client.Timeout / 4) - 300);
        Assert.False(client.IsClosed);
        Assert.False(ensemble[1].Peer.Accepts(client.Connection));
        ensemble.Run(400);

        AssertClosed(ensemble[1], client, Fallback.Timeout);
    }

    [Fact]
    public void A_server_that_rejoins_its_epoch_closes_its_connections()
    {
        using var ensemble = Serves();
        var client = ensemble.Client(1);

        ensemble.Part(1);
        ensemble.Join(1);
        ensemble.Run(500);

        AssertClosed(ensemble[1], client, Fallback.SameEpoch);
    }

    [Fact]
    public void A_leader_whose_last_change_is_truncated_does_not_confirm_it()
    {
        using var ensemble = Serves();
        var client = ensemble.Client(3);
        ensemble.CutOff(3);
        client.Send(Ask.Create("/lost"));
        ensemble.Run(1_500);

        ensemble.Heal();
        ensemble.Run(4_000);

        Assert.Empty(client.Heard);
        Assert.True(client.IsClosed);
        Assert.Empty(ensemble.AssertSame());
    }

    [Theory]
    [InlineData(3)]
    [InlineData(2)]
    public void Connections_are_closed_if_the_old_or_the_new_leader_logs_no_moves(long leader)
    {
        using var ensemble = Serves(options => options with { KeepsConnections = options.ServerId != leader });
        var client = ensemble.Client(1);

        Depose(ensemble, 3);

        AssertClosed(ensemble[1], client, Fallback.MovesNotLogged);
    }

    [Fact]
    public void Connections_are_closed_if_a_leader_in_between_has_logged_no_moves()
    {
        using var ensemble = Serves(options => options with { KeepsConnections = options.ServerId != 4 }, voters: 5);
        var old = ensemble.Client(1);
        ensemble.CutOff(1);
        old.Send(Ask.Create("/late"));
        ensemble.Part(1);
        HandOver(ensemble, 5, 4);
        Resume(ensemble, old, 2);
        HandOver(ensemble, 4, 3);

        ensemble.Heal();
        ensemble.Join(1);
        ensemble.Run(700);

        AssertClosed(ensemble[1], old, Fallback.MovesNotLogged);
        Assert.Empty(ensemble.AssertSame());
    }

    [Fact]
    public void A_connection_for_which_too_much_waits_is_closed_and_the_others_stay()
    {
        using var ensemble = Serves();
        var (greedy, modest) = (ensemble.Client(1), ensemble.Client(1));
        ensemble.Ask(greedy, Ask.Create("/large", new string('x', 15_000)));
        greedy.Heard.Clear();
        ensemble.Mute(3, 2);
        greedy.Send(Ask.Create("/a"));
        for (var read = 0; read < 1200; read++)
            greedy.Send(Ask.GetData("/large"));
        DeliverRequests(ensemble, 1);
        ensemble.DeliverProposals(3, [1]);

        ensemble.Crash(3);
        ensemble.Run(500);

        AssertClosed(ensemble[1], greedy, Fallback.BufferFull);
        Assert.Empty(greedy.Heard);
        Assert.Equal(ErrorCode.Ok, ensemble.Ask(modest, Ask.GetData("/a")));
    }

    [Fact]
    public void Without_keepConnections_an_election_closes_them_and_a_move_is_no_transaction()
    {
        using var ensemble = Serves(options => options with { KeepsConnections = false });
        var first = ensemble.Client(2);
        var before = ensemble[3].Peer.LastProcessed;
        var client = Resume(ensemble, first, 1);
        Assert.Equal(before, ensemble[3].Peer.LastProcessed);

        ensemble.Crash(3);

        Assert.True(client.IsClosed);
    }

    [Fact]
    public void Servers_give_up_an_elected_server_that_stands_still()
    {
        using var ensemble = Serves(voters: 5);
        var client = ensemble.Client(1);
        ensemble.Crash(5);
        ensemble.Crash(6);
        ensemble.Elect(4);

        ensemble.Freeze(4);
        ensemble.Run(2_200);

        Assert.NotNull(ensemble[3].Peer.LeadsInEpoch);
        Assert.Equal(ErrorCode.Ok, ensemble.Ask(client, Ask.Create("/a")));
    }

    [Fact]
    public void An_observer_that_joins_waits_for_a_slow_follower_while_the_voters_hear_their_leader()
    {
        using var ensemble = Serves(options => options with { FollowersServeObservers = true });
        var master = ensemble[4].Peer.Follows!.Value;
        ensemble.Mute(3 - master, 4);
        ensemble[4].Notices.Clear();

        HandOver(ensemble, 3, master);
        ensemble.Run(5_000);

        Assert.Single(ensemble[4].Notices, notice => notice.Kind == NoticeKind.RoleEnded);
    }

    private static void AssertClosed(SteppedServer server, TestClient client, Fallback why)
    {
        Assert.True(client.IsClosed);
        Assert.Equal(
            why, Assert.Single(server.Notices, notice => notice.Kind == NoticeKind.ConnectionsNotKept).Fallback);
        Assert.Equal(1, server.Peer.Introspection.Requests.Fallbacks[(int)why]);
    }

    private static void DeliverRequests(SteppedEnsemble ensemble, long from)
    {
        var wire = ensemble.Learner(from, 3);
        while (wire.Said.TryDequeue(out var packet))
            wire.Other!.Hear(packet);
    }

    private static void Depose(SteppedEnsemble ensemble, long leader)
    {
        ensemble.Crash(leader);
        ensemble.Run(400);
    }

    private static TestClient Resume(SteppedEnsemble ensemble, TestClient old, long server)
    {
        var client = ensemble[server].Open();
        client.SendConnect(old.Timeout, old.SessionId, old.Password);
        ensemble.Run(0);
        Assert.Equal(old.SessionId, client.SessionId);
        return client;
    }
}

using Quoll.Core;
using Quoll.Protocol;
using Quoll.Protocol.Records;

namespace Quoll.Tests.Core.Zab;

/// <summary>
/// A server answers clients only while the ensemble honours the answer. The times are those of the package. Server 3
/// leads, and server 4 observes.
/// </summary>
public sealed class LeaseTests
{
    private const int SessionTimeout = 4_000;
    private const int Lease = 1_800;

    [Theory]
    [InlineData(3, false)]
    [InlineData(1, false)]
    [InlineData(4, false)]
    [InlineData(4, true)]
    public void A_session_outlives_the_last_answer_of_a_server_that_is_cut_off(long server, bool followersServe)
    {
        using var ensemble = Serves(followersServe);
        var client = Connect(ensemble, server);
        var answered = ensemble[2].Now;

        ensemble.CutOff(server);
        for (var step = 0; step < 100 && ensemble[2].Peer.HasSession(client.SessionId); step++)
        {
            if (TryPing(ensemble[server], client))
                answered = ensemble[2].Now;
            ensemble.Run(100);
        }

        Assert.False(ensemble[2].Peer.HasSession(client.SessionId));
        Assert.InRange(ensemble[2].Now - answered, SessionTimeout, 3 * SessionTimeout);
    }

    [Theory]
    [InlineData(3)]
    [InlineData(1)]
    public void A_server_that_is_cut_off_holds_requests_and_then_releases_its_clients(long server)
    {
        using var ensemble = Serves();
        var client = Connect(ensemble, server);

        ensemble.CutOff(server);
        ensemble.Run(Lease);
        Assert.False(ensemble[server].Peer.Accepts(client.Connection));
        Assert.False(client.IsClosed);
        ensemble.Run(SessionTimeout / 4);

        Assert.True(client.IsClosed);
        Assert.Single(ensemble[server].Notices, notice => notice.Kind == NoticeKind.LeaseEnded);
    }

    [Fact]
    public void A_long_session_keeps_its_connection_while_its_follower_is_cut_off_for_seconds()
    {
        using var ensemble = Serves();
        var client = ensemble[1].Client(20_000);
        ensemble.Run(0);

        ensemble.CutOff(1);
        ensemble.Run(6_000);
        Assert.Equal((true, 0), (ensemble[1].Peer.Introspection.LacksLease, ensemble[1].Peer.Introspection.LeaseLeft));
        ensemble.Heal();
        ensemble.Run(200);

        Assert.True(TryPing(ensemble[1], client));
        Assert.False(ensemble[1].Peer.Introspection.LacksLease);
    }

    [Fact]
    public void A_leader_that_is_cut_off_expires_no_session()
    {
        using var ensemble = Serves();
        Connect(ensemble, 3);

        ensemble.CutOff(3);
        ensemble.Run(2 * SessionTimeout);

        Assert.NotNull(ensemble[3].Peer.LeadsInEpoch);
        Assert.DoesNotContain(ensemble[3].Notices, notice => notice.Kind == NoticeKind.SessionExpired);
    }

    [Fact]
    public void The_time_in_which_a_leader_refuses_its_clients_does_not_count_against_their_sessions()
    {
        using var ensemble = Serves();
        ensemble.Crash(1);
        var client = Connect(ensemble, 3);
        var epoch = ensemble[3].Peer.LeadsInEpoch;

        ensemble.Freeze(2);
        ensemble.Run(8_500);
        ensemble.Heal();
        ensemble.Run(1_000);

        Assert.Equal(epoch, ensemble[3].Peer.LeadsInEpoch);
        Assert.True(ensemble[3].Peer.HasSession(client.SessionId));
        ensemble.Run(SessionTimeout);
        Assert.False(ensemble[3].Peer.HasSession(client.SessionId));
    }

    [Theory]
    [InlineData(1, true)]
    [InlineData(3, true)]
    [InlineData(1, false)]
    [InlineData(3, false)]
    public void A_new_leader_honours_a_longer_timeout_of_a_resumed_session(long server, bool keepsConnections)
    {
        using var ensemble = KeepingEnsemble.Serves(options => options with { KeepsConnections = keepsConnections });
        var client = Resume(ensemble, server, Connect(ensemble, 2), timeout: 20_000);

        ensemble.Crash(3);
        ensemble.Run(19_000);

        Assert.True(ensemble[2].Peer.HasSession(client.SessionId));
        ensemble.Run(8_000);
        Assert.False(ensemble[2].Peer.HasSession(client.SessionId));
    }

    [Fact]
    public void A_new_leader_does_not_take_the_timeout_of_a_replaced_connection()
    {
        using var ensemble = KeepingEnsemble.Serves();
        var client = Resume(ensemble, 1, Connect(ensemble, 2), timeout: 20_000);
        KeepingEnsemble.HandOver(ensemble, 3, 2);

        for (var write = 0; write < 4; write++)
        {
            Assert.Equal(ErrorCode.Ok, ensemble.Ask(client, Ask.Create($"/{write}")));
            ensemble.Run(10_000);
        }

        Assert.True(ensemble[2].Peer.HasSession(client.SessionId));
    }

    // The client may never receive the answer with the shorter timeout.
    [Fact]
    public void A_shorter_timeout_applies_only_after_the_longer_one_has_passed()
    {
        using var ensemble = KeepingEnsemble.Serves();
        var first = ensemble[1].Client(20_000);
        ensemble.Run(300);
        Resume(ensemble, 2, first, SessionTimeout);

        ensemble.Run(15_000);
        var client = Resume(ensemble, 2, first, SessionTimeout);
        for (var second = 0; second < 25; second++)
        {
            Assert.True(TryPing(ensemble[2], client));
            ensemble.Run(900);
        }

        ensemble.Run(2 * SessionTimeout);
        Assert.False(ensemble[2].Peer.HasSession(client.SessionId));
    }

    [Fact]
    public void A_new_leader_waits_for_the_longer_lease_of_its_predecessor()
    {
        using var ensemble = KeepingEnsemble.Serves(
            options => options with { SyncLimit = 15, LeaderTimeout = options.ServerId == 3 ? 10_000 : 900 });
        var client = Connect(ensemble, 3);

        ensemble.CutOff(3);
        while (TryPing(ensemble[3], client))
            ensemble.Run(100);
        ensemble.Run(SessionTimeout - 400);

        Assert.True(ensemble[2].Peer.Serves);
        Assert.True(ensemble[2].Peer.HasSession(client.SessionId));
    }

    [Fact]
    public void A_later_leader_does_not_wait_for_a_longer_lease_that_has_ended()
    {
        using var ensemble = KeepingEnsemble.Serves(
            options => options with { SyncLimit = 15, LeaderTimeout = options.ServerId == 3 ? 10_000 : 900 });
        KeepingEnsemble.HandOver(ensemble, from: 3, to: 2);
        ensemble.Run(25_000);
        var client = Connect(ensemble, 1);

        KeepingEnsemble.HandOver(ensemble, from: 2, to: 1);
        Assert.True(ensemble[1].Peer.HasSession(client.SessionId));
        ensemble.Run(Lease + (2 * SessionTimeout));

        Assert.False(ensemble[1].Peer.HasSession(client.SessionId));
    }

    [Fact]
    public void A_follower_that_stood_still_answers_no_read_before_its_lease_is_renewed_and_keeps_its_client()
    {
        using var ensemble = Serves();
        var client = Connect(ensemble, 1);
        var ping = new Bytes().Int(ReservedXid.Ping).Int((int)OpCode.Ping).ToArray();
        var reads = ensemble[1].Peer.AddReads();
        Assert.True(ensemble[1].Peer.TryRead(reads, client.Connection, ping, new Instant(ensemble[1].Now)));

        ensemble.Freeze(1);
        ensemble.Run(2_200);
        Assert.False(ensemble[1].Peer.TryRead(reads, client.Connection, ping, new Instant(ensemble[1].Now)));
        ensemble.Heal();
        ensemble.Run(100);

        Assert.True(TryPing(ensemble[1], client));
    }

    [Fact]
    public void A_follower_does_not_answer_a_client_that_was_silent_for_its_timeout()
    {
        using var ensemble = Serves();
        var client = Connect(ensemble, 1);
        Assert.True(TryPing(ensemble[1], client));

        ensemble.Run(SessionTimeout - 100);

        Assert.False(TryPing(ensemble[1], client));
        Assert.True(client.IsClosed);
    }

    [Fact]
    public void Under_an_Apache_leader_there_is_no_lease_and_a_ping_gets_the_usual_answer()
    {
        using var server = ScriptedLeader.Follower(out var leader, options => options with { LeaderTimeout = 900 });
        var client = server.Open();
        leader.Wire.Said.Clear();

        leader.Say(PacketType.Ping, Z.Of(2, 0));
        server.Pass(2 * Lease);

        Assert.Empty(Assert.Single(leader.Wire.Said).Data!);
        Assert.True(server.Peer.Accepts(client.Connection));
    }

    internal static bool TryPing(SteppedServer server, TestClient client)
    {
        if (client.IsClosed || !server.Peer.Accepts(client.Connection))
            return false;
        var before = client.Replies.Count;
        client.Send(Ask.Ping);
        return client.Replies.Count > before;
    }

    private static TestClient Connect(SteppedEnsemble ensemble, long server)
    {
        var client = ensemble[server].Client(SessionTimeout);
        ensemble.Run(300);
        Assert.Equal(SessionTimeout, client.Timeout);
        return client;
    }

    private static TestClient Resume(SteppedEnsemble ensemble, long server, TestClient earlier, int timeout)
    {
        var client = ensemble[server].Open();
        client.SendConnect(timeout, earlier.SessionId, earlier.Password);
        ensemble.Run(300);
        Assert.Equal(timeout, client.Timeout);
        return client;
    }

    private static SteppedEnsemble Serves(bool followersServe = false)
    {
        var ensemble = new SteppedEnsemble(SteppedServer.Config(3, observers: 1), options => options with
        {
            TickTime = 2_000,
            LeaderTimeout = Lease / 2,
            FollowersServeObservers = followersServe,
        });
        ensemble.Run(5_000);
        Assert.NotNull(ensemble[3].Peer.LeadsInEpoch);
        return ensemble;
    }
}

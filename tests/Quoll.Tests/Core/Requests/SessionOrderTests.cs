using System.Buffers.Binary;
using Quoll.Core;
using Quoll.Core.Sessions;
using Quoll.Protocol;
using Quoll.Protocol.Records;
using Quoll.Tests.Core.Zab;
using Quoll.Tests.Storage;

namespace Quoll.Tests.Core.Requests;

/// <summary>A session's requests keep their order, over all its connections and however slowly the client reads the answers.</summary>
public sealed class SessionOrderTests
{
    private readonly PeerDriver _driver = new();

    [Fact]
    public void A_client_that_reconnects_sees_its_earlier_changes()
    {
        var before = _driver.Connect();
        before.Send(Ask.Create("/lock"));
        before.Drop();

        var after = Return(before);
        after.Send(Ask.Exists("/lock"));
        Assert.Empty(after.Replies);
        _driver.SyncAll();

        Assert.Equal(ErrorCode.Ok, Assert.Single(after.Replies).Error);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_client_that_moves_from_a_follower_to_the_leader_sees_its_earlier_changes(bool asApache)
    {
        const long Session = 0x100000000000007;
        using var server = new SteppedServer(
            SteppedServer.Options(3, SteppedServer.Config(3), asApache: asApache),
            new DataDirectory().Log(1, 1, 2).Epochs(1, 1).Disk);
        var learner = new ScriptedLearner(ScriptedLearner.Elect(server), 2).Join(Z.Of(1, 2), 1, 2);
        learner.Request(Session, 0, OpCode.CreateSession, new Bytes().Int(5000).ToArray()).Ack(Z.Of(2, 1));
        learner.Request(Session, 1, OpCode.Create, Ask.Create("/lock").Body);

        var client = server.Open();
        var password = new byte[16];
        SessionPassword.Write(Session, password);
        client.SendConnect(5000, Session, password);

        // By default the handshake waits for the commit of the move. Otherwise only the read waits.
        Assert.Equal(asApache ? Session : 0, client.SessionId);
        server.Offer(client, Ask.Exists("/lock"));
        Assert.Empty(client.Replies);
        learner.AnswerAll();

        Assert.Equal(Session, client.SessionId);
        Assert.Equal(ErrorCode.Ok, Assert.Single(client.Replies).Error);
    }

    [Fact]
    public void Requests_behind_a_sync_are_processed_though_their_client_has_disconnected()
    {
        using var server = ScriptedLeader.Follower(out var leader);
        var client = leader.Connect();
        client.Send(Ask.Sync("/"));
        client.Send(Ask.Create("/a"));
        client.Send(Ask.Close);
        client.Drop();
        leader.Wire.Take(PacketType.Request);

        leader.Say(PacketType.Sync);

        Assert.Equal([OpCode.Create, OpCode.CloseSession], Forwarded(leader, 2));
    }

    [Fact]
    public void Consecutive_syncs_are_sent_to_the_leader_without_waiting()
    {
        using var server = ScriptedLeader.Follower(out var leader);
        var client = leader.Connect();

        for (var i = 0; i < 3; i++)
        {
            client.Send(Ask.Sync("/"));
            client.Send(Ask.Exists("/"));
        }

        Assert.Equal([OpCode.Sync, OpCode.Sync, OpCode.Sync], Forwarded(leader, 3));
        leader.Say(PacketType.Sync).Say(PacketType.Sync);
        Assert.Equal([1, 2, 3, 4], client.Replies.Select(reply => reply.Xid));
        leader.Say(PacketType.Sync);
        Assert.Equal([1, 2, 3, 4, 5, 6], client.Replies.Select(reply => reply.Xid));
    }

    [Fact]
    public void The_answer_to_a_sync_keeps_its_place_among_changes_and_reads()
    {
        using var server = ScriptedLeader.Follower(out var leader);
        var client = leader.Connect();
        client.Send(Ask.Sync("/"));
        client.Send(Ask.Create("/a"));
        client.Send(Ask.Sync("/"));
        client.Send(Ask.Exists("/a"));
        client.Send(Ask.Create("/b"));
        leader.Wire.Take(PacketType.Request);

        leader.Say(PacketType.Sync);
        Assert.Equal([OpCode.Create, OpCode.Sync], Forwarded(leader, 2));
        leader.Commit(Z.Of(2, 2), client.SessionId, 2, "/a");
        leader.Wire.Take(PacketType.Ack);
        leader.Say(PacketType.Sync);
        Assert.Equal([OpCode.Create], Forwarded(leader, 1));
        leader.Commit(Z.Of(2, 3), client.SessionId, 5, "/b");

        Assert.Equal([1, 2, 3, 4, 5], client.Replies.Select(reply => reply.Xid));
        Assert.All(client.Replies, reply => Assert.Equal(ErrorCode.Ok, reply.Error));
    }

    [Fact]
    public void Reads_wait_while_their_client_takes_no_answers_and_do_not_see_its_later_changes()
    {
        var client = _driver.Connect();
        client.Send(Ask.Create("/a"));
        client.Send(Ask.Exists("/b"));
        client.Send(Ask.Create("/b"));
        client.Send(Ask.Exists("/b"));
        client.Connection.IsFull = true;

        _driver.SyncOne();
        Assert.Equal([1], client.Replies.Select(reply => reply.Xid));
        _driver.SyncOne();
        Assert.Equal([ErrorCode.Ok, ErrorCode.NoNode, ErrorCode.Ok], client.Replies.Select(reply => reply.Error));

        client.Connection.IsFull = false;
        _driver.Peer.OnClientCapacity(client.Connection);
        _driver.Collect();
        Assert.Equal([1, 2, 3, 4], client.Replies.Select(reply => reply.Xid));
        Assert.Equal(ErrorCode.Ok, client.Replies[^1].Error);
    }

    [Fact]
    public void A_session_whose_close_was_refused_because_it_had_moved_can_be_resumed()
    {
        using var server = ScriptedLeader.Follower(out var leader);
        var client = leader.Connect();
        client.Send(Ask.Close);
        leader.Wire.Take(PacketType.Request);
        leader.Refuse(Z.Of(2, 2), client.SessionId, 1, ErrorCode.SessionMoved);
        leader.Wire.Take(PacketType.Ack);
        Assert.True(client.IsClosed);

        var back = server.Open();
        back.SendConnect(5000, client.SessionId, client.Password);
        leader.Wire.Take(PacketType.Revalidate);
        leader.Say(PacketType.Revalidate, new Zxid(-1), new Bytes().Long(client.SessionId).Bool(true).ToArray());

        Assert.Equal(client.SessionId, back.SessionId);
    }

    [Fact]
    public void A_client_that_reads_its_answers_keeps_its_session()
    {
        var client = _driver.Connect(timeout: 4_000);
        for (var passed = 0; passed < 12_000; passed += 1_000)
        {
            _driver.Pass(1_000);
            _driver.Peer.OnClientMoved(client.Connection);
        }

        Assert.False(client.IsClosed);
        _driver.Pass(8_000);
        _driver.SyncAll();
        Assert.True(client.IsClosed);
    }

    [Fact]
    public void A_client_without_pending_changes_is_read_though_the_limit_for_pending_bytes_is_reached()
    {
        var driver = new PeerDriver(new PeerOptions { OutstandingBytesLimit = 1_000 });
        var (writer, reader) = (driver.Connect(), driver.Connect());

        writer.Send(Ask.Create("/a", new string('x', 2_000)));

        Assert.False(driver.Peer.Accepts(writer.Connection));
        Assert.True(driver.Peer.Accepts(reader.Connection));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_client_that_returns_to_a_server_sees_its_changes_made_through_another_one(bool asApache)
    {
        using var server = new SteppedServer(
            SteppedServer.Options(3, SteppedServer.Config(3), asApache: asApache),
            new DataDirectory().Log(1, 1, 2).Epochs(1, 1).Disk);
        var learner = new ScriptedLearner(ScriptedLearner.Elect(server), 2).Join(Z.Of(1, 2), 1, 2);
        var first = server.Client();
        learner.Ack(Z.Of(2, 1));
        Assert.NotEqual(0, first.SessionId);
        first.Send(Ask.Create("/here"));   // 2,2
        first.Drop();
        learner.Say(PacketType.Revalidate, new Zxid(-1), new Bytes().Long(first.SessionId).Int(10_000).ToArray());
        if (!asApache)
            learner.AnswerAll();   // commits the move
        learner.Request(first.SessionId, 1, OpCode.Create, Ask.Create("/there").Body);

        var back = server.Open();
        back.SendConnect(10_000, first.SessionId, first.Password);
        Assert.Equal(asApache ? first.SessionId : 0, back.SessionId);
        server.Offer(back, Ask.Exists("/there"));
        Assert.Empty(back.Replies);
        learner.AnswerAll();

        Assert.Equal(first.SessionId, back.SessionId);
        Assert.Equal(ErrorCode.Ok, Assert.Single(back.Replies).Error);
    }

    [Fact]
    public void A_change_is_not_answered_with_the_result_of_one_with_the_same_xid_on_another_server()
    {
        using var server = ScriptedLeader.Follower(out var leader);
        var other = leader.Connect();   // so that the tree has an epoch 2 transaction
        const long Session = 0x200000000000007;
        leader.Say(PacketType.Proposal, Z.Of(2, 2), Txns.CreateSession(Z.Of(2, 2).Value, Session)).Commit(Z.Of(2, 2));
        leader.Wire.Take(PacketType.Ack);

        // The session's first request, sent through another server. It is proposed, and not committed yet.
        var txn = Txns.Create(Z.Of(2, 3).Value, "/first", -1);
        BinaryPrimitives.WriteInt64BigEndian(txn, Session);
        BinaryPrimitives.WriteInt32BigEndian(txn.AsSpan(8), 1);
        leader.Say(PacketType.Proposal, Z.Of(2, 3), txn);
        leader.Wire.Take(PacketType.Ack);

        var password = new byte[16];
        SessionPassword.Write(Session, password);
        var client = server.Open();
        client.SendConnect(10_000, Session, password);
        leader.Wire.Take(PacketType.Revalidate);
        leader.Say(PacketType.Revalidate, new Zxid(-1), new Bytes().Long(Session).Bool(true).ToArray());
        Assert.Equal(Session, client.SessionId);

        client.Send(Ask.Create("/second"), xid: 1);   // kazoo restarts its xids at 1 on each connection
        leader.Wire.Take(PacketType.Request);
        leader.Commit(Z.Of(2, 3));
        Assert.Empty(client.Replies);

        leader.Refuse(Z.Of(2, 4), Session, 1, ErrorCode.NoAuth);
        Assert.Equal(ErrorCode.NoAuth, Assert.Single(client.Replies).Error);
    }

    [Theory, InlineData(""), InlineData("/small"), InlineData("/large")]
    public void Reads_before_a_change_are_not_all_answered_in_one_step(string hasRead)
    {
        var driver = new PeerDriver();
        driver.Connect().Do(Ask.Create("/large", new string('x', 900_000)));
        var client = driver.Connect();
        client.Do(Ask.Create("/small"));
        if (hasRead.Length > 0)
            client.Do(Ask.GetData(hasRead));
        client.Send(Ask.Create("/a"));
        for (var i = 0; i < 60; i++)
            client.Send(Ask.GetData("/large"));
        client.Send(Ask.Create("/b"));
        client.Heard.Clear();

        driver.SyncOne();
        client.Connection.IsFull = true;
        driver.SyncAll();

        Assert.InRange(client.Replies.Sum(reply => (long)reply.Body.Length), 0, 16 * 1024 * 1024);
    }

    private static OpCode[] Forwarded(ScriptedLeader leader, int count)
    {
        var ops = new List<OpCode>();
        for (; count > 0; count--)
        {
            var request = new BytesReader(leader.Wire.Take(PacketType.Request).Data!);
            request.Long();
            request.Int();
            ops.Add((OpCode)request.Int());
        }

        return [.. ops];
    }

    // Resumes the session while disk writes are pending.
    private TestClient Return(TestClient before)
    {
        var client = _driver.Open();
        client.SendConnect(10_000, before.SessionId, before.Password);
        Assert.Equal(before.SessionId, client.SessionId);
        return client;
    }
}

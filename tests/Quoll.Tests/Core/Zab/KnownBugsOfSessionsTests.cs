using Quoll.Protocol;
using Quoll.Protocol.Records;

namespace Quoll.Tests.Core.Zab;

/// <summary>Bugs of Apache's leaders and learners in the handling of sessions and requests.</summary>
public sealed class KnownBugsOfSessionsTests
{
    private const long Session = 0x200000000000001;

    [Fact]
    public void ZOOKEEPER_1863_and_2684_a_read_behind_a_write_waits_only_for_that_write()
    {
        using var server = ScriptedLeader.Follower(out var leader);
        var client = leader.Connect();
        var other = leader.Connect();

        client.Send(Ask.Create("/a"));
        client.Send(Ask.Exists("/a"));
        other.Send(Ask.Exists("/a"));
        Assert.Empty(client.Replies);
        Assert.Equal(ErrorCode.NoNode, Assert.Single(other.Replies).Error);

        // The transaction has another xid than the first request in the queue, so it belongs to a request sent through another server.
        leader.Commit(Z.Of(2, 3), client.SessionId, 77, "/b");
        Assert.Empty(client.Replies);
        leader.Commit(Z.Of(2, 4), client.SessionId, 1, "/a");

        Assert.Equal([(1, ErrorCode.Ok), (2, ErrorCode.Ok)], client.Replies.Select(reply => (reply.Xid, reply.Error)));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void ZOOKEEPER_2886_a_session_belongs_to_the_learner_that_created_or_revalidated_it_last(bool asApache)
    {
        using var server = new SteppedServer(
            SteppedServer.Options(3, SteppedServer.Config(3), asApache: asApache),
            new DataDirectory().Log(1, 1, 2).Epochs(1, 1).Disk);
        var old = new ScriptedLearner(ScriptedLearner.Elect(server), 2).Join(Z.Of(1, 2), 1, 2);
        old.Request(Session, 0, OpCode.CreateSession, new Bytes().Int(5000).ToArray()).Ack(Z.Of(2, 1));
        var next = new ScriptedLearner(server, 1).Join(Z.Of(1, 2), 1, 2);
        next.Wire.TakeAll();

        next.Request(Session, 1, OpCode.Create, Ask.Create("/before").Body);
        Assert.Equal((int)OpCode.Error, TypeOf(next.Wire.Take(PacketType.Proposal)));
        next.Say(PacketType.Revalidate, new Zxid(-1), new Bytes().Long(Session).Int(5000).ToArray());
        if (!asApache)
        {
            // The leader logs the move, and answers after its commit.
            next.Ack(next.Wire.Take(PacketType.Proposal).Zxid);
            next.Wire.Take(PacketType.Commit, Z.Of(2, 2));
            next.Wire.Take(PacketType.Commit, Z.Of(2, 3));
        }

        Assert.Equal(new Bytes().Long(Session).Bool(true).ToArray(), next.Wire.Take(PacketType.Revalidate).Data);
        next.Request(Session, 2, OpCode.Multi, Ask.Multi(Ask.Create("/after")).Body);
        Assert.Equal((int)OpCode.Multi, TypeOf(next.Wire.Take(PacketType.Proposal)));

        old.Request(Session, 3, OpCode.Create, Ask.Create("/late").Body);
        var refused = next.Wire.Take(PacketType.Proposal);
        Assert.Equal((int)ErrorCode.SessionMoved, new BytesReader(refused.Data![32..36]).Int());
    }

    [Fact]
    public void Two_clients_that_resume_the_same_session_are_answered_in_order()
    {
        using var server = ScriptedLeader.Follower(out var leader);
        var first = leader.Connect();
        var (second, third) = (server.Open(), server.Open());
        second.SendConnect(5000, first.SessionId, first.Password);
        third.SendConnect(5000, first.SessionId, first.Password);
        leader.Wire.Take(PacketType.Revalidate);
        leader.Wire.Take(PacketType.Revalidate);

        var answer = new Bytes().Long(first.SessionId).Bool(true).ToArray();
        leader.Say(PacketType.Revalidate, new Zxid(-1), answer);
        Assert.Equal((first.SessionId, 0), (second.SessionId, third.SessionId));
        leader.Say(PacketType.Revalidate, new Zxid(-1), answer);

        Assert.Equal(first.SessionId, third.SessionId);
        second.Send(Ask.Exists("/"));
        Assert.Empty(second.Replies);
        for (var passed = 0; passed < 1_500; passed += 500)
        {
            server.Pass(500);
            leader.Say(PacketType.Ping);
        }

        Assert.True(second.IsClosed);
    }

    // The learner's queue for the session begins with this request. Without a transaction for it, the queue would never continue.
    [Fact]
    public void ZOOKEEPER_3594_a_refused_request_of_a_learner_is_proposed_as_an_error()
    {
        using var server = new SteppedServer(
            SteppedServer.Options(3, SteppedServer.Config(3)), new DataDirectory().Log(1, 1, 2).Epochs(1, 1).Disk);
        var learner = new ScriptedLearner(ScriptedLearner.Elect(server), 2).Join(Z.Of(1, 2), 1, 2);
        learner.Request(Session, 0, OpCode.CreateSession, new Bytes().Int(5000).ToArray()).Ack(Z.Of(2, 1));
        learner.Wire.TakeAll();

        learner.Request(Session, 1, OpCode.Delete, Ask.Delete("/none").Body);
        learner.Request(Session, 2, OpCode.Check, Ask.Check("/none", 0).Body);
        learner.Request(Session + 1, 3, OpCode.Create, Ask.Create("/a").Body);

        foreach (var (cxid, error) in new[] { (1, ErrorCode.NoNode), (2, ErrorCode.Unimplemented), (3, ErrorCode.SessionExpired) })
        {
            var reader = new BytesReader(learner.Wire.Take(PacketType.Proposal).Data!);
            Assert.Equal((cxid, (int)error), (SkipTo(reader), reader.Int()));
        }
    }

    // The end of the session is proposed and not applied yet: no server would ever delete the znode.
    [Fact]
    public void A_session_whose_end_is_pending_creates_no_ephemeral_znode()
    {
        using var server = new SteppedServer(
            SteppedServer.Options(3, SteppedServer.Config(3)), new DataDirectory().Log(1, 1, 2).Epochs(1, 1).Disk);
        var learner = new ScriptedLearner(ScriptedLearner.Elect(server), 2).Join(Z.Of(1, 2), 1, 2);
        learner.Request(Session, 0, OpCode.CreateSession, new Bytes().Int(5000).ToArray()).Ack(Z.Of(2, 1));
        learner.Wire.TakeAll();

        learner.Request(Session, 1, OpCode.CloseSession, []);
        learner.Request(Session, 2, OpCode.Create, Ask.Create("/lock", mode: CreateMode.Ephemeral).Body);

        Assert.Equal((int)OpCode.CloseSession, TypeOf(learner.Wire.Take(PacketType.Proposal)));
        Assert.Equal((int)OpCode.Error, TypeOf(learner.Wire.Take(PacketType.Proposal)));
    }

    private static int SkipTo(BytesReader header)
    {
        header.Long();
        var cxid = header.Int();
        header.Long();
        header.Long();
        Assert.Equal((int)OpCode.Error, header.Int());
        return cxid;
    }

    private static int TypeOf(Packet proposal) => new BytesReader(proposal.Data![28..32]).Int();
}

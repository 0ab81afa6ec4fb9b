using Quoll.Core;
using Quoll.Core.Election;
using Quoll.Protocol.Records;

namespace Quoll.Tests.Core.Zab;

/// <summary>
/// Any program can connect to a leader's port. If it can't be a learner, the leader closes the connection and logs the reason.
/// </summary>
public sealed class StrangersTests
{
    private const int Greatest = int.MaxValue;

    [Theory]
    [InlineData(-2)]
    [InlineData(int.MinValue)]
    [InlineData(Greatest)]
    public void A_packet_with_an_impossible_length_ends_the_connection_at_once(int length)
    {
        using var server = Leads(out _);
        var wire = server.Connect();
        wire.HearBytes(new Bytes().Int((int)PacketType.FollowerInfo).Long(0).Int(length).ToArray());

        Assert.True(wire.Closed);
        Assert.Equal($"it sent a packet with {length} bytes of data, which is not a valid length",
            SaidOf(server, NoticeKind.StrangerRefused));
    }

    [Fact]
    public void A_follower_that_sends_an_invalid_packet_no_longer_counts()
    {
        using var server = Leads(out var epoch);
        var follower = new ScriptedLearner(server, 2).Join(Z.Of(1, 2), 1, epoch);
        follower.Wire.HearBytes(new Bytes().Int((int)PacketType.Ack).Long(0).Int(Greatest).ToArray());

        server.Pass(1_000);

        Assert.Contains(server.Notices, notice => notice is { Kind: NoticeKind.LearnerRefused, Id: 2 });
        Assert.Equal(
            "it has lost its quorum",
            server.Notices.Last(notice => notice.Kind == NoticeKind.RoleEnded).Text);
    }

    [Fact]
    public void A_follower_whose_leader_sends_an_invalid_packet_looks_for_another_at_once()
    {
        using var server = new SteppedServer(
            SteppedServer.Options(1, SteppedServer.Config(3)), new DataDirectory().Log(1, 1, 2).Epochs(1, 1).Disk);
        var leader = new ScriptedLeader(server, 2).Elect(Z.Of(1, 2));
        leader.Greet();
        leader.Wire.HearBytes(new Bytes().Int((int)PacketType.Diff).Long(0).Int(Greatest).ToArray());

        server.Pass(1);

        Assert.Contains(server.Notices, notice => notice is { Kind: NoticeKind.RoleEnded, Id: ScriptedLeader.Id });
        Assert.Equal(ServerState.Looking, server.Peer.State);
    }

    [Fact]
    public void A_learner_with_the_leaders_own_id_is_refused()
    {
        using var server = Leads(out _);
        var own = new ScriptedLearner(server, 3).Introduce(1);

        Assert.True(own.Wire.Closed);
        Assert.Equal(
            "duplicate server id: it claims this server's id, 3. Check myid on both servers",
            SaidOf(server, NoticeKind.StrangerRefused));
    }

    [Theory]
    [InlineData(Greatest)]
    [InlineData(-2)]
    public void A_learner_with_an_impossible_epoch_is_refused(long promised)
    {
        using var server = Leads(out _);
        Assert.True(new ScriptedLearner(server, 2).Introduce(promised).Wire.Closed);

        new ScriptedLearner(server, 1).Introduce(1).Wire.Take(PacketType.LeaderInfo, Z.Of(2, 0));
    }

    [Fact]
    public void An_Apache_server_without_data_is_admitted_but_does_not_help_to_begin_an_epoch()
    {
        using var server = Leads(out _);

        var emptied = new ScriptedLearner(server, 2).Introduce(-1).Promise(new Quoll.Protocol.Zxid(-1), -1);

        Assert.False(emptied.Wire.Closed);
        Assert.Empty(emptied.Wire.Said);
        var intact = new ScriptedLearner(server, 1).Introduce(1).Promise(Z.Of(1, 2), 1);
        Assert.Contains(intact.Wire.Said, packet => packet.Type == PacketType.NewLeader);
    }

    [Fact]
    public void A_learner_that_is_not_in_the_configuration_is_served_and_reported()
    {
        using var server = Leads(out var epoch);
        new ScriptedLearner(server, 2).Join(Z.Of(1, 2), 1, epoch);
        new ScriptedLearner(server, 9).Join(Z.Of(1, 2), 1, epoch);

        Assert.Contains(server.Notices, notice => notice is { Kind: NoticeKind.LearnerNotListed, Id: 9 });
        Assert.DoesNotContain(server.Notices, notice => notice is { Kind: NoticeKind.LearnerNotListed, Id: 2 });
    }

    private static string SaidOf(SteppedServer server, NoticeKind kind)
    {
        var text = server.Notices.Last(notice => notice.Kind == kind).Text!;
        return text[(text.IndexOf(": ", StringComparison.Ordinal) + 2)..];
    }

    private static SteppedServer Leads(out int epoch)
    {
        epoch = 2;
        var disk = new DataDirectory().Log(1, 1, 2).Epochs(1, 1).Disk;
        return ScriptedLearner.Elect(new SteppedServer(SteppedServer.Options(3, SteppedServer.Config(3)), disk));
    }
}

using System.Text;
using Quoll.Core;
using Quoll.Core.Election;
using Quoll.Core.Quorum;
using Quoll.Core.Zab;
using Quoll.Protocol;
using Quoll.Protocol.Records;
using Quoll.Storage;
using Quoll.Tests.Storage;

namespace Quoll.Tests.Core.Zab;

/// <summary>
/// Servers with different lists of members. They report the difference, and an outdated server does not vote for a while.
/// </summary>
public sealed class OtherConfigTests
{
    private const string Same = "server.1=a:1:2:participant\nserver.2=b:1:2:participant;0.0.0.0:2181\nserver.3=c:3:4:participant\n";

    [Theory]
    [InlineData(Same + "version=0", null)]
    [InlineData("server.3=z:1:2\nserver.1=0.0.0.0:1:2:participant\r\nserver.2=x:5:6|y:5:6:participant\nversion=100000000", null)]
    [InlineData(Same + "server.4=d:1:2:participant\nversion=0", "only there: server.4 votes")]
    [InlineData("server.1=a:1:2:participant\nserver.2=b:1:2:participant\nversion=0", "only here: server.3 votes")]
    [InlineData(
        "server.1=a:1:2:participant\nserver.2=b:1:2:participant\nserver.3=c:1:2:observer;2181\nversion=0",
        "there: server.3 observes; here: server.3 votes")]
    [InlineData(Same + "group.1=3:1:2\nweight.1=1\nweight.2=5\nversion=0", "only there: group.1=1:2:3, weight.2=5")]
    [InlineData(
        "server.x=1\nserver.=2\ngroup.1=a\nweight.1=-1\nversion=zz\n=\n==", "only here: server.1 votes, server.2 votes, server.3 votes")]
    public void Lists_differ_if_members_roles_or_weights_differ(string text, string? difference) =>
        Assert.Equal(difference, new ConfigComparison(SteppedServer.Config(3)).Difference(Encoding.UTF8.GetBytes(text)));

    [Fact]
    public void A_difference_is_reported_once_until_the_other_server_sends_another_list()
    {
        var comparison = new ConfigComparison(SteppedServer.Config(3));
        var other = Encoding.UTF8.GetBytes(Same + "server.4=d:1:2:participant\nversion=0");

        Assert.NotNull(comparison.News(2, other));
        Assert.Null(comparison.News(2, other));
        Assert.NotNull(comparison.News(3, other));
        Assert.Null(comparison.News(2, Encoding.UTF8.GetBytes(Same)));
        Assert.NotNull(comparison.News(2, other));
    }

    [Fact]
    public void A_different_list_in_an_election_is_reported()
    {
        using var server = Server();
        var text = Encoding.UTF8.GetBytes(Same + "server.4=d:1:2:participant\nversion=0");

        server.Do(peer => peer.OnNotification(2, Notifications.Of(ServerState.Looking, 2, default, 1, 0, text)));

        var notice = Assert.Single(server.Notices, notice => notice.Kind == NoticeKind.ConfigDiffers);
        Assert.Equal((2, "only there: server.4 votes"), (notice.Id, notice.Text));
    }

    [Fact]
    public void A_leader_with_another_list_of_the_same_version_is_followed_and_reported()
    {
        using var server = Server();
        var leader = new ScriptedLeader(server, 3).Elect();
        leader.Greet();
        leader.Say(PacketType.Diff, Z.Of(1, 3));
        leader.Say(PacketType.NewLeader, Z.Of(3, 0), Encoding.UTF8.GetBytes(Same + "server.4=d:1:2:observer\nversion=0"));
        server.RunDisk();

        leader.Wire.Take(PacketType.Ack, Z.Of(3, 0));
        Assert.Contains(server.Notices, notice => notice is { Kind: NoticeKind.ConfigDiffers, Text: "only there: server.4 observes" });
    }

    [Fact]
    public void A_server_that_is_restarted_with_another_list_leads_only_with_a_quorum_of_both()
    {
        var disk = new DataDirectory().Log(1, 1, 3).Epochs(1, 1).Disk;
        new MembersFile(disk, LogFiles.Directory).Save(SteppedServer.Config(3).ToString().Select(c => (byte)c).ToArray());
        using var server = new SteppedServer(SteppedServer.Options(1, SteppedServer.Config(5)), disk);
        var list = Encoding.UTF8.GetBytes(SteppedServer.Config(5).ToString());

        foreach (var other in (long[])[4, 5])
            server.Do(peer => peer.OnNotification(other, Notifications.Of(ServerState.Looking, 1, Z.Of(1, 3), 1, 1, list)));
        server.Pass(1_000);
        Assert.Equal(ServerState.Looking, server.Peer.State);

        server.Do(peer => peer.OnNotification(2, Notifications.Of(ServerState.Looking, 1, Z.Of(1, 3), 1, 1, list)));
        server.Pass(1_000);
        Assert.Equal(ServerState.Leading, server.Peer.State);
    }

    private const string FollowsReplaced = "\n#follows-replaced";

    // Without the old list, three servers of five could begin an epoch without the changes that two of the old three have committed.
    [Fact]
    public void A_new_server_learns_with_its_data_that_the_old_list_still_counts()
    {
        using var server = new SteppedServer(SteppedServer.Options(4, SteppedServer.Config(5)), new DataDirectory().Disk);
        server.Do(peer => peer.OnNotification(5, Notifications.Of(ServerState.Following, ScriptedLeader.Id, default, 7, 3)));
        var leader = new ScriptedLeader(server, 3).Elect();
        leader.Greet();
        var old = SteppedServer.Config(3).ToString().Replace("\n", "\n#was ", StringComparison.Ordinal);
        leader.Say(PacketType.Diff, default);
        leader.Say(PacketType.NewLeader, Z.Of(3, 0), Encoding.UTF8.GetBytes($"{SteppedServer.Config(5)}\n#was {old}"));
        server.RunDisk();
        leader.Wire.Take(PacketType.Ack, Z.Of(3, 0));
        server.Pass(60_000);
        Assert.Equal(ServerState.Looking, server.Peer.State);

        foreach (var other in (long[])[3, 5])
            server.Do(peer => peer.OnNotification(other, Notifications.Of(ServerState.Looking, 4, default, 99, 3)));
        server.Pass(1_000);
        Assert.Equal(ServerState.Looking, server.Peer.State);

        server.Do(peer => peer.OnNotification(2, Notifications.Of(ServerState.Looking, 4, default, 99, 3)));
        server.Pass(1_000);
        Assert.Equal(ServerState.Leading, server.Peer.State);
    }

    // It would commit by a quorum of the old list, which need not share a server with one of the new list.
    [Fact]
    public void A_server_does_not_follow_a_leader_with_the_list_that_it_has_replaced()
    {
        using var server = Grown(replaced: true);
        var leader = ElectByFive(server);
        var list = Encoding.UTF8.GetBytes(SteppedServer.Config(5).ToString());
        server.Do(peer => peer.OnNotification(
            ScriptedLeader.Id, Notifications.Of(ServerState.Leading, ScriptedLeader.Id, default, 7, 3, list)));
        leader.Greet();
        leader.Say(PacketType.Diff, Z.Of(1, 3));
        leader.Say(PacketType.NewLeader, Z.Of(3, 0), Encoding.UTF8.GetBytes(SteppedServer.Config(3).ToString()));
        server.RunDisk();

        AssertRests(server, leader, "it uses a list of servers that no longer counts (participants 1, 2, 3)");
    }

    // With the promises of a quorum of the old list, it would begin an epoch that the rest of the ensemble gives to another leader.
    [Fact]
    public void A_server_promises_no_epoch_to_a_leader_that_has_told_it_the_replaced_list()
    {
        using var server = Grown(replaced: true);
        var leader = ElectByFive(server);

        leader.OfferEpoch();

        Assert.Empty(leader.Wire.Said);
        AssertRests(server, leader, "it uses a list of servers that no longer counts (participants 1, 2, 3)");
    }

    // The votes of others can elect a leader before its own vote arrives, with its list.
    [Fact]
    public void A_server_promises_no_epoch_to_a_leader_that_may_use_the_replaced_list()
    {
        using var server = Grown(replaced: true);
        var list = Encoding.UTF8.GetBytes(SteppedServer.Config(5).ToString());
        foreach (var other in (long[])[3, 4, 5])
            server.Do(peer => peer.OnNotification(other, Notifications.Of(ServerState.Looking, ScriptedLeader.Id, Z.Of(1, 3), 7, 2, list)));
        server.Pass(200);
        var leader = new ScriptedLeader(server, 3);

        leader.OfferEpoch(Ensemble.QuollMark);
        server.RunDisk();

        Assert.Empty(leader.Wire.Said);
        Assert.True(leader.Wire.Closed);
        var end = Assert.Single(server.Notices, notice => notice.Kind == NoticeKind.RoleEnded);
        Assert.Equal("it has not sent its list of servers yet", end.Text);
    }

    [Fact]
    public void A_server_remembers_that_it_followed_a_leader_with_the_new_list()
    {
        using var server = Grown(replaced: false);
        var leader = ElectByFive(server);
        leader.Greet();
        leader.Say(PacketType.Diff, Z.Of(1, 3));
        leader.Say(PacketType.NewLeader, Z.Of(3, 0), Encoding.UTF8.GetBytes(SteppedServer.Config(5).ToString()));
        server.RunDisk();

        leader.Wire.Take(PacketType.Ack, Z.Of(3, 0));
        Assert.Contains("\n#was server.3=", new MembersFile(server.Disk, LogFiles.Directory).Read(), StringComparison.Ordinal);
    }

    // One of them may have stopped counting the old list.
    [Fact]
    public void A_server_does_not_join_a_leader_with_the_old_list_once_a_quorum_has_the_new_one()
    {
        using var server = Grown(replaced: false);
        var leader = ElectByFive(server);
        var list = Encoding.UTF8.GetBytes(SteppedServer.Config(5).ToString());
        foreach (var other in (long[])[3, 4, 5])
            server.Do(peer => peer.OnNotification(other, Notifications.Of(ServerState.Following, 2, Z.Of(1, 3), 7, 3, list)));

        leader.OfferEpoch();

        AssertRests(server, leader, "it uses a list of servers that no longer counts (participants 1, 2, 3)");
    }

    [Fact]
    public void The_old_list_counts_while_a_server_that_uses_it_leads()
    {
        using var server = Grown(replaced: false);
        var leader = ElectByFive(server);
        leader.Greet();
        leader.Say(PacketType.Diff, Z.Of(1, 3)).Finish();

        HearFollowers(server, "", 3, 4, 5);

        Assert.DoesNotContain(server.Notices, notice => notice.Kind == NoticeKind.MembersAgreed);
    }

    // A server that has only started with the new list may start again, not reach the others, and follow a leader with the old one.
    [Fact]
    public void The_old_list_counts_until_a_quorum_of_it_follows_no_leader_with_it_any_more()
    {
        using var server = Grown(replaced: false);
        var leader = ElectByFive(server);
        leader.Greet();
        leader.Say(PacketType.Diff, Z.Of(1, 3)).Finish(servers: 5);
        HearFollowers(server, FollowsReplaced, 3, 4, 5);
        Assert.DoesNotContain(server.Notices, notice => notice.Kind == NoticeKind.MembersAgreed);

        HearFollowers(server, "", 3);
        Assert.Contains(server.Notices, notice => notice.Kind == NoticeKind.MembersAgreed);
    }

    [Fact]
    public void A_server_tells_the_others_once_it_follows_no_leader_with_the_old_list()
    {
        using var server = Grown(replaced: false);
        var leader = ElectByFive(server);
        Assert.All(server.Votes, vote => Assert.EndsWith(FollowsReplaced, ListIn(vote.Message), StringComparison.Ordinal));
        leader.Greet();
        server.Votes.Clear();

        leader.Say(PacketType.Diff, Z.Of(1, 3)).Finish(servers: 5);

        Assert.Equal([2, 3, 4, 5], server.Votes.Select(vote => vote.To).Order());
        Assert.All(server.Votes, vote => Assert.Equal(SteppedServer.Config(5).ToString(), ListIn(vote.Message)));

        static string ListIn(byte[] message) => Encoding.UTF8.GetString(Notification.ConfigIn(message));
    }

    [Theory]
    [InlineData(PacketType.Truncate)]
    [InlineData(PacketType.Snapshot)]
    public void A_server_does_not_discard_its_history_for_a_leader_of_another_ensemble(PacketType takes)
    {
        using var server = Server();
        const string Strange = "server.1=search1:1:2:participant\nserver.2=search2:1:2:participant\nserver.3=search3:3:4:participant";
        foreach (var (from, state) in ((long, ServerState)[])[(3, ServerState.Following), (2, ServerState.Leading)])
            server.Do(peer => peer.OnNotification(from, Notifications.Of(state, 2, Z.Of(2, 1), 7, 3, Encoding.UTF8.GetBytes(Strange))));
        var leader = new ScriptedLeader(server, 3);
        leader.Greet();

        leader.Say(takes, Z.Of(1, 1));

        Assert.True(leader.Wire.Closed);
        Assert.Contains(
            server.Notices, notice => notice.Text?.Contains("seems to belong to another ensemble", StringComparison.Ordinal) == true);
        Assert.Equal(["/n1-1", "/n1-2", "/n1-3"], server.ZnodesOnDisk());
    }

    // An outdated server would count votes for a quorum that is no longer valid.
    [Fact]
    public void A_server_does_not_follow_a_leader_with_a_newer_list_and_does_not_vote_for_a_while()
    {
        using var server = Server();
        var leader = new ScriptedLeader(server, 3).Elect();
        leader.Greet();
        leader.Say(PacketType.Diff, Z.Of(1, 3));
        leader.Say(PacketType.NewLeader, Z.Of(3, 0), Encoding.UTF8.GetBytes(Same + "server.4=d:1:2:participant\nversion=200000001"));
        server.RunDisk();

        AssertRests(server, leader, "the ensemble was changed at 0x200000001 (only there: server.4 votes)");
    }

    [Theory]
    [InlineData(PacketType.Proposal)]
    [InlineData(PacketType.InformAndActivate)]
    public void A_change_of_the_ensemble_is_not_acknowledged(PacketType type)
    {
        using var server = Server();
        var leader = new ScriptedLeader(server, 3).Elect();
        leader.Greet();
        leader.Say(PacketType.Diff, Z.Of(1, 3)).Finish();
        var txn = new Bytes().Long(7).Int(1).Long(Z.Of(3, 1).Value).Long(0).Int((int)OpCode.Reconfig)
            .String("/zookeeper/config").Buffer("version=300000001"u8.ToArray()).Int(1).ToArray();

        leader.Say(type, Z.Of(3, 1), type == PacketType.Proposal ? txn : new Bytes().Long(2).Raw(txn).ToArray());
        server.RunDisk();

        Assert.Equal(Z.Of(1, 3), server.Peer.LastProcessed);
        AssertRests(server, leader, "the ensemble is changed at 0x300000001");
    }

    [Fact]
    public void A_leader_with_another_list_is_followed_if_its_version_is_not_newer()
    {
        using var server = Server(version: Z.Of(2, 1).Value);
        var leader = new ScriptedLeader(server, 3).Elect();
        leader.Greet();
        leader.Say(PacketType.Diff, Z.Of(1, 3));
        leader.Say(PacketType.NewLeader, Z.Of(3, 0), Encoding.UTF8.GetBytes(Same + "server.4=d:1:2:observer\nversion=200000001"));
        server.RunDisk();

        leader.Wire.Take(PacketType.Ack, Z.Of(3, 0));
    }

    [Fact]
    public void A_leader_refuses_a_learner_with_a_newer_configuration()
    {
        using var server = Server();
        ScriptedLearner.Elect(server);
        var wire = server.Connect();

        wire.Hear(PacketType.FollowerInfo, Z.Of(1, 0), new Bytes().Long(2).Int(0x10000).Long(0x200000001).ToArray());

        Assert.True(wire.Closed);
        Assert.Contains(server.Notices, notice => notice.Text!.Contains("version 200000001", StringComparison.Ordinal));
    }

    private static ScriptedLeader ElectByFive(SteppedServer server)
    {
        server.Do(peer => peer.OnNotification(4, Notifications.Of(ServerState.Following, ScriptedLeader.Id, default, 7, 3)));
        return new ScriptedLeader(server, 3).Elect();
    }

    private static void HearFollowers(SteppedServer server, string mark, params long[] others)
    {
        var list = Encoding.UTF8.GetBytes(SteppedServer.Config(5) + mark);
        foreach (var other in others)
            server.Do(peer => peer.OnNotification(other, Notifications.Of(ServerState.Following, 2, Z.Of(1, 3), 7, 3, list)));
    }

    // Server 1, whose list has grown from three to five servers.
    private static SteppedServer Grown(bool replaced)
    {
        var disk = new DataDirectory().Log(1, 1, 3).Epochs(1, 1).Disk;
        var old = SteppedServer.Config(3).ToString();
        var text = replaced ? $"{SteppedServer.Config(5)}\n#was {old.Replace("\n", "\n#was ", StringComparison.Ordinal)}" : old;
        new MembersFile(disk, LogFiles.Directory).Save(Encoding.UTF8.GetBytes(text));
        return new SteppedServer(SteppedServer.Options(1, SteppedServer.Config(5)), disk);
    }

    private static SteppedServer Server(long version = 0) => new(
        SteppedServer.Options(1, new EnsembleConfig(SteppedServer.Config(3).Members.Values, version: version)),
        new DataDirectory().Log(1, 1, 3).Epochs(1, 1).Disk);

    private static void AssertRests(SteppedServer server, ScriptedLeader leader, string why)
    {
        Assert.True(leader.Wire.Closed);
        Assert.DoesNotContain(leader.Wire.Said, packet => packet.Type == PacketType.Ack);
        var end = Assert.Single(server.Notices, notice => notice.Kind == NoticeKind.RoleEnded);
        Assert.StartsWith(why, end.Text, StringComparison.Ordinal);
        server.Votes.Clear();
        server.Do(peer => peer.OnNotification(3, Notifications.Of(ServerState.Looking, 3, Z.Of(1, 3), 9, 1)));
        server.Pass(4_000);
        Assert.Empty(server.Votes);
        server.Pass(2_000);
        Assert.NotEmpty(server.Votes);
    }
}

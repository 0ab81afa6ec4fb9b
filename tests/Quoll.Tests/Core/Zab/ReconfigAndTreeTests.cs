using System.Text;
using Quoll.Core.Election;
using Quoll.Protocol;
using Quoll.Protocol.Records;

namespace Quoll.Tests.Core.Zab;

/// <summary>
/// Server 1 has logged a change from servers 1, 2, 3 to servers 1, 4, 5, and does not know whether it is committed. The next leader sends
/// it a snapshot, and another list.
/// </summary>
public sealed class ReconfigAndTreeTests : IDisposable
{
    private readonly SteppedServer _server;

    public ReconfigAndTreeTests()
    {
        _server = ScriptedLeader.Follower(out var leader, options => options with { ReconfigEnabled = true });
        var change = new Bytes().Long(7).Int(1).Long(Z.Of(2, 1).Value).Long(0).Int((int)OpCode.Reconfig)
            .String("/zookeeper/config").Buffer(List(Z.Of(2, 1), 1, 4, 5)).Int(1);
        leader.Say(PacketType.Proposal, Z.Of(2, 1), change.ToArray());
        leader.Wire.Take(PacketType.Ack, Z.Of(2, 1));
        leader.Vanish();
    }

    [Theory]
    [InlineData(true, true)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    [InlineData(false, false)]
    public void The_logged_change_still_counts_if_the_tree_does_not_reach_the_disk(bool listIsNewer, bool restarts)
    {
        _server.SnapshotsWait = true;
        var leader = SendTree(listIsNewer ? List(Z.Of(3, 1), 2, 4, 5) : List(default, 1, 2, 3));

        leader.Vanish();
        if (restarts)
            Restart();
        _server.SnapshotsWait = false;
        _server.RunDisk();

        Assert.Equal(Z.Of(2, 1), _server.Peer.LastProcessed);
        Assert.False(LeadsWithVoteOf(3));
        Assert.True(LeadsWithVoteOf(4));
    }

    [Fact]
    public void The_logged_change_no_longer_counts_once_a_tree_without_it_is_on_disk()
    {
        SendTree(List(default, 1, 2, 3)).Vanish();

        Restart();

        Assert.Equal(Z.Of(3, 1), _server.Peer.LastProcessed);
        Assert.True(LeadsWithVoteOf(3));
    }

    public void Dispose() => _server.Dispose();

    private static byte[] List(Zxid version, params int[] voters) => Encoding.UTF8.GetBytes(
        string.Concat(voters.Select(id => $"server.{id}=host{id}:2888:3888;2181\n")) + $"version={version.Value:x}");

    private ScriptedLeader SendTree(byte[] list)
    {
        var leader = new ScriptedLeader(_server, 3).Elect();
        _server.Do(peer => peer.OnNotification(4, Notifications.Of(ServerState.Following, ScriptedLeader.Id, default, 7, 3)));
        _server.Do(peer => peer.OnNotification(5, Notifications.Of(ServerState.Following, ScriptedLeader.Id, default, 7, 3)));
        leader.Greet();
        return leader.SendTree(Z.Of(3, 1), new DataDirectory().Snapshot(Z.Of(3, 1))).Say(PacketType.NewLeader, Z.Of(3, 0), list);
    }

    private void Restart()
    {
        _server.Crash();
        _server.Start();
    }

    private bool LeadsWithVoteOf(long voter)
    {
        _server.Do(peer => peer.OnReachable(voter, true));
        var own = _server.Votes[^1].Message;
        _server.Do(peer => peer.OnNotification(voter, own));
        _server.Pass(1_000);
        return _server.Peer.State == ServerState.Leading;
    }
}

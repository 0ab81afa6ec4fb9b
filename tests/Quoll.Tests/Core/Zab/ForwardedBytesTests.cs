using Quoll.Protocol;

namespace Quoll.Tests.Core.Zab;

/// <summary>A follower limits the memory of the changes that it has sent to its leader.</summary>
public sealed class ForwardedBytesTests
{
    [Fact]
    public void A_follower_reads_no_requests_while_too_many_bytes_wait_for_the_leader()
    {
        using var server = ScriptedLeader.Follower(out var leader, options => options with { OutstandingBytesLimit = 1_000 });
        var client = leader.Connect();
        Assert.True(server.Peer.Accepts(client.Connection));

        client.Send(Ask.Create("/large", new string('x', 2_000)), xid: 7);
        Assert.False(server.Peer.Accepts(client.Connection));

        leader.Refuse(Z.Of(2, 2), client.SessionId, cxid: 7, ErrorCode.NodeExists);
        Assert.True(server.Peer.Accepts(client.Connection));
    }
}

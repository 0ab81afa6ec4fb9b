using Quoll.Protocol;

namespace Quoll.Tests.Core.Requests;

/// <summary>The leader checks changes while the end of a session is under way.</summary>
public sealed class ClosingSessionTests
{
    [Fact]
    public void Later_changes_find_none_of_its_ephemerals()
    {
        var server = new PeerDriver();
        var (owner, other) = (server.Connect(), server.Connect());
        owner.Do(Ask.Create("/p"));
        foreach (var path in (string[])["/p/idle", "/p/changed", "/p/deleted", "/replaced", "/taken"])
            owner.Do(Ask.Create(path, mode: CreateMode.Ephemeral));
        other.Send(Ask.Multi(
            Ask.SetData("/p/changed", "x"), Ask.Delete("/p/deleted"),
            Ask.Delete("/replaced"), Ask.Create("/replaced")));
        owner.Send(Ask.Create("/p/new", mode: CreateMode.Ephemeral));

        owner.Send(Ask.Close);
        foreach (var name in (string[])["idle", "changed", "new"])
            other.Send(Ask.SetData($"/p/{name}", "x"));
        other.Send(Ask.Create("/taken"));
        other.Send(Ask.Delete("/p"));
        server.SyncAll();

        Assert.Equal(
            [ErrorCode.Ok, ErrorCode.NoNode, ErrorCode.NoNode, ErrorCode.NoNode, ErrorCode.Ok, ErrorCode.Ok],
            other.Replies.Select(reply => reply.Error));
        Assert.Equal(["replaced", "taken", "zookeeper"], other.ChildrenOf("/"));
        Assert.Equal(0, server.Replay().DigestMismatches);
    }
}

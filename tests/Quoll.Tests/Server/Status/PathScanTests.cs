using System.Text;
using Quoll.Protocol;
using Quoll.Server.Status;
using Quoll.Tests.Core;

namespace Quoll.Tests.Server.Status;

public sealed class PathScanTests
{
    private readonly PeerDriver _server = new();

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_report_has_each_lasting_path_once_although_others_go_between_its_slices(bool ofWatches)
    {
        var (staying, leaving) = (_server.Connect(), _server.Connect());
        var first = Own(staying, "/first", 100);
        Own(leaving, "/leaving", 9_000);
        var last = Own(staying, "/last", 100);
        var scan = ofWatches ? new PathScan(PathScan.Watches) : new PathScan(PathScan.Ephemerals);

        Assert.True(scan.Continue(_server.Peer.Introspection));
        leaving.Do(Ask.Close);
        while (scan.Continue(_server.Peer.Introspection))
            Assert.False(scan.IsComplete);

        Assert.True(scan.IsComplete);
        var found = scan.BySession.Single(each => each.Session == staying.SessionId).Paths;
        Assert.Equal(first.Concat(last).Order(), found.Select(path => Encoding.UTF8.GetString(path)).Order());
    }

    [Fact]
    public void A_report_is_not_complete_if_the_tree_is_replaced_between_its_slices()
    {
        Own(_server.Connect(), "/" + new string('x', 1_000), 300);
        var scan = new PathScan(PathScan.Ephemerals);
        Assert.True(scan.Continue(_server.Peer.Introspection));

        Assert.False(scan.Continue(new PeerDriver().Peer.Introspection));

        Assert.False(scan.IsComplete);
    }

    // Creates ephemeral znodes, and watches them.
    private static string[] Own(TestClient client, string prefix, int count)
    {
        string[] paths = [.. Enumerable.Range(0, count).Select(n => $"{prefix}-{n}")];
        client.Do(Ask.Multi([.. paths.Select(path => Ask.Create(path, mode: CreateMode.Ephemeral))]));
        client.Do(Ask.SetWatches(long.MaxValue, paths, [], []));
        return paths;
    }
}

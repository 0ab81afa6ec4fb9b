using System.Text;
using Quoll.Core;
using Quoll.Core.Tree;
using Quoll.Protocol;
using Quoll.Protocol.Records;
using Quoll.Tests.Core.Zab;

namespace Quoll.Tests.Core.Requests;

/// <summary>Requests with short answers that visit many znodes. The client owns all children of <c>/p</c>.</summary>
public sealed class StepWorkTests
{
    private const int Children = 2_000;
    private const int RequestsInStep = (StepWork.Limit / Children) + 1;

    private static readonly string[] Paths = [.. Enumerable.Range(0, Children).Select(n => $"/p/child-{n:00000}")];
    private static readonly Ask EmptyList = Ask.FilteredList("/p", (byte)ListFilter.Persistent);
    private static readonly Ask FailingRemoval = Ask.Multi(Ask.RemoveRecursive("/p"), Ask.Check("/missing", 0));
    private static readonly List<Ask> Fill =
    [
        Ask.Create("/p"),
        .. Paths.Select(path => Ask.Create(path, mode: CreateMode.Ephemeral)).Chunk(500).Select(Ask.Multi),
    ];

    private static readonly Dictionary<string, Ask> Costly = new()
    {
        ["getEphemerals"] = Ask.GetEphemerals("/other"),
        ["filtered list"] = EmptyList,
        ["multi-read"] = Ask.MultiRead([.. Paths.Select(path => Ask.GetChildren(path))]),
        ["setWatches"] = Ask.SetWatches(long.MaxValue, Paths, [], []),
        ["multi"] = Ask.Multi([.. Paths.Select(path => Ask.Check(path, 0))]),
        ["recursive removal"] = FailingRemoval,
    };

    private readonly PeerDriver _server = new(new PeerOptions { ClickHouseExtensions = true });
    private readonly TestClient _client;

    public StepWorkTests()
    {
        _client = _server.Connect();
        Fill.ForEach(ask => _client.Do(ask));
    }

    public static TheoryData<string> Kinds => [.. Costly.Keys];

    [Theory]
    [MemberData(nameof(Kinds))]
    public void A_step_takes_only_a_few_costly_requests(string kind)
    {
        var taken = OfferInOneStep(_server.Peer, _client, Costly[kind]);

        Assert.InRange(taken, 1, RequestsInStep);
        _server.Collect();
        _server.SyncAll();
        Assert.Equal(taken, _client.Replies.Count);
        Assert.True(_server.Peer.Accepts(_client.Connection));
    }

    [Theory]
    [InlineData("getEphemerals", false)]
    [InlineData("multi", true)]
    public void Costly_requests_that_have_waited_for_the_disk_take_several_steps(string kind, bool admitsOthers)
    {
        _client.Send(Ask.SetData("/p", "first"));
        for (var i = 0; i < 40; i++)
            _client.Send(Costly[kind]);

        _server.Peer.OnSynced(_server.Log[^1].Zxid);
        _server.Peer.BeforeFrames();
        Assert.Equal(admitsOthers, _server.Peer.Accepts(_client.Connection));
        _server.Collect();

        Assert.InRange(_client.Replies.Count, 2, 1 + RequestsInStep);
        while (_server.Peer.HasMore)
            _server.Jump(0);
        Assert.Equal(41, _client.Replies.Count);
    }

    [Fact]
    public void A_multi_read_visits_the_children_of_a_parent_once()
    {
        _server.Peer.OnFrame(_client.Connection, Frame(Ask.MultiRead([.. Enumerable.Repeat(EmptyList, 100)])));

        Assert.InRange(_server.Peer.Outbox.Clients.Work.Visits, Children, 2 * Children);
    }

    [Fact]
    public void A_leader_takes_only_a_few_costly_requests_of_a_learner_at_once()
    {
        using var ensemble = new SteppedEnsemble(
            SteppedServer.Config(3), options => options with { ClickHouseExtensions = true });
        ensemble.Run(2_000);
        var client = ensemble.Client(1);
        Fill.ForEach(ask => Assert.Equal(ErrorCode.Ok, ensemble.Ask(client, ask)));
        var offered = OfferInOneStep(ensemble[1].Peer, client, FailingRemoval);
        var packets = ensemble[1].Peer.Outbox.Peers.Bytes.Written;
        var link = ensemble[1].Wires.First(wire => !wire.Down).Other!.Link!;

        var taken = ensemble[3].Peer.OnBytes(link, packets);

        Assert.InRange(taken / (packets.Length / offered), 1, RequestsInStep);
        Assert.True(ensemble[3].Peer.Outbox.Clients.IsFull);
    }

    [Fact]
    public void The_search_for_a_user_goes_through_the_ACLs_in_slices()
    {
        _client.Do(Ask.Multi([.. Paths.Select(path => Ask.Create(path + "-acl", acl: AclOf(path)))]));
        var (about, next) = (_server.Peer.Introspection, 0);

        Assert.Null(about.Knows([new("digest", $"{Paths[^1]}:x")], ref next));
        var second = next;
        Assert.True(about.Knows([new("digest", $"{Paths[^1]}:x")], ref next));
        Assert.False(about.Knows([new("digest", "stranger:x")], ref second));

        static AclLine AclOf(string user) => new((int)Permissions.All, "digest", $"{user}:x");
    }

    [Fact]
    public void A_snapshot_writes_its_ACLs_in_slices_while_they_change()
    {
        using var server = new SteppedServer(new PeerOptions());
        var client = server.Client();
        server.RunDisk();
        foreach (var batch in Paths.Chunk(500))
            client.Do(Ask.Multi([.. batch.Select(path => Ask.Create(path[2..], acl: AclsOf(path)))]));
        var zxid = server.Peer.LastProcessed;
        server.SnapshotsWait = true;

        server.Do(peer =>
        {
            peer.BeginSnapshot();
            Assert.InRange(peer.Outbox.Disk.Effects.Sum(effect => effect.Bytes.Length), 1, 300_000);
        });

        // The new list takes the key of the deleted one, which the snapshot has not written yet.
        client.Send(Ask.Delete(Paths[^1][2..]));
        client.Send(Ask.Create("/new", acl: AclsOf("new")));
        Assert.Equal([ErrorCode.Ok, ErrorCode.Ok], client.Replies.Select(reply => reply.Error));
        server.SnapshotsWait = false;
        server.RunDisk();

        var (reloaded, tree) = (server.Reloaded(), server.Peer.Introspection.Tree);
        Assert.Equal(zxid, reloaded.Snapshot);
        Assert.Equal(tree.Digest, reloaded.Database.Tree.Digest);
        foreach (var path in Paths[..^1])
            Assert.Equal(UserOf(tree, path[2..]), UserOf(reloaded.Database.Tree, path[2..]));

        static AclLine[] AclsOf(string user) =>
            [new((int)Permissions.All, "digest", $"{user}:".PadRight(500, 'x')), AclLine.Open];

        static string? UserOf(DataTree tree, string path) =>
            tree.Acls[tree[tree.Find(Encoding.UTF8.GetBytes(path))].Acl].Entries[0].Name;
    }

    private static byte[] Frame(Ask ask) => new Bytes().Int(100).Int((int)ask.Op).Raw(ask.Body).ToArray();

    private static int OfferInOneStep(QuorumPeer peer, TestClient client, Ask ask)
    {
        var taken = 0;
        for (; taken < 100 && peer.Accepts(client.Connection); taken++)
            peer.OnFrame(client.Connection, Frame(ask));
        return taken;
    }
}

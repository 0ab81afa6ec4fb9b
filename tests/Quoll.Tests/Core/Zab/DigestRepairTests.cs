using System.Text;
using Quoll.Core;
using Quoll.Core.Zab;
using Quoll.Hosting;
using Quoll.Protocol;
using Quoll.Protocol.Records;
using Quoll.Storage;
using Quoll.Tests.Storage;

namespace Quoll.Tests.Core.Zab;

/// <summary>A server notices by a digest that its tree differs from the ensemble's, and asks a Quoll leader for a new one.</summary>
public sealed class DigestRepairTests
{
    private const long Holed = 3;

    [Fact]
    public void Under_an_Apache_leader_a_follower_whose_digest_differs_goes_on_serving_and_voting()
    {
        using var server = Follower();
        var leader = Follow(server, null);

        Tell(leader, Z.Of(2, 1), digest: 666);

        Assert.True(server.Peer.Serves);
        Assert.Contains(server.Notices, notice => notice.Kind == NoticeKind.DigestMismatch);
        Assert.DoesNotContain(server.Notices, notice => notice.Kind == NoticeKind.TreesDiffer);
        leader.Vanish();
        Assert.Equal(Z.Of(2, 1), Notifications.ZxidOf(server.Votes[^1].Message));
    }

    [Fact]
    public void A_follower_asks_its_Quoll_leader_for_a_tree_once_and_keeps_its_old_files()
    {
        using var server = Follower();
        var leader = Follow(server, InfoOf(server, trustsItsTree: true));
        server.Votes.Clear();

        Tell(leader, Z.Of(2, 1), digest: 666);

        Assert.Empty(server.Votes);
        leader.OfferEpoch(InfoOf(server, trustsItsTree: true));
        Assert.EndsWith("QUOL", Encoding.Latin1.GetString(leader.Wire.Take(PacketType.AckEpoch).Data!), StringComparison.Ordinal);
        leader.SendTree(Z.Of(2, 1), new DataDirectory().Log(1, 1, 2).Log(2, 1, 1).Snapshot(Z.Of(2, 1))).Finish();
        Assert.Equal(3, server.FilesAside.Count());
        Tell(leader, Z.Of(2, 2), digest: 777);
        Assert.True(server.Peer.Serves);
    }

    [Fact]
    public void A_leader_that_knows_of_its_own_wrong_digest_is_not_asked_and_the_log_names_a_command()
    {
        using var server = Follower();
        var leader = Follow(server, InfoOf(server, trustsItsTree: false));

        Tell(leader, Z.Of(2, 1), digest: 666);
        Tell(leader, Z.Of(2, 2), digest: 777);

        Assert.True(server.Peer.Serves);
        Assert.Equal(2, Assert.Single(server.Notices, notice => notice.Kind == NoticeKind.TreesDiffer).Id);
    }

    [Fact]
    public void Former_standalone_servers_get_the_same_tree()
    {
        using var ensemble = new SteppedEnsemble(
            SteppedServer.Config(3),
            new DataDirectory().Log(0, 1, 1, "one"), new DataDirectory().Log(0, 1, 3, "two"), new DataDirectory().Log(0, 1, 5, "three"));
        ensemble.Run();

        // The digest of this change shows the others that their trees differ from the leader's.
        ensemble.Client(3).Send(Ask.Create("/first"));
        ensemble.Run();

        Assert.Equal(ErrorCode.Ok, ensemble.Ask(ensemble.Client(1), Ask.Create("/together")));
        ensemble.Run();
        Assert.Equal(
            ["/first", "/three0-1", "/three0-2", "/three0-3", "/three0-4", "/three0-5", "/together"], ensemble.AssertSame());
    }

    [Fact]
    public void A_log_without_the_end_of_an_epoch_is_noticed_at_the_start()
    {
        using var ensemble = new SteppedEnsemble(SteppedServer.Config(3));
        LoseEndOfEpoch(ensemble);

        ensemble.Start(Holed);
        ensemble.Run();

        Assert.Equal(["/a", "/b", "/c"], ensemble.AssertSame());
    }

    [Fact]
    public void No_server_follows_one_whose_log_lacks_the_end_of_an_epoch()
    {
        using var ensemble = new SteppedEnsemble(SteppedServer.Config(3));
        LoseEndOfEpoch(ensemble);
        ensemble.Stop(1);
        ensemble.Stop(2);

        ensemble.Start(Holed, 2);
        ensemble.Run();

        Assert.Equal(["/a", "/b", "/c"], ensemble.AssertSame());
        Assert.Equal(2, ensemble[Holed].Peer.Follows);
        ensemble.Start(1);
        ensemble.Run(25_000);
        Assert.Equal(["/a", "/b", "/c"], ensemble.AssertSame());
    }

    [Fact]
    public void A_standalone_server_does_not_start_without_the_end_of_an_epoch()
    {
        using var ensemble = new SteppedEnsemble(SteppedServer.Config(3));
        LoseEndOfEpoch(ensemble);
        var files = new ServerFiles(ensemble[Holed].Disk, LogFiles.Directory, LogFiles.Directory);

        var error = Assert.Throws<StorageException>(() => DirectoryReader.Read(files, new PeerOptions()));
        Assert.Contains("the end of epoch 1 is missing", error.Message, StringComparison.Ordinal);

        var (state, _) = DirectoryReader.Read(files, new PeerOptions { DigestEnabled = false });
        Assert.Equal(["/a", "/c"], SteppedServer.Znodes(state));
    }

    // /b is in its own log file, the last one of epoch 1. One server loses this file.
    private static void LoseEndOfEpoch(SteppedEnsemble ensemble)
    {
        ensemble.Part(Holed);
        ensemble.Run();
        ensemble.Join(Holed);
        ensemble.Run();
        Assert.Equal(ErrorCode.Ok, ensemble.Ask(ensemble.Client(3), Ask.Create("/a")));
        ensemble.Crash(Holed);
        ensemble.Start(Holed);
        ensemble.Run();
        Assert.Equal(ErrorCode.Ok, ensemble.Ask(ensemble.Client(3), Ask.Create("/b")));
        ensemble.Crash(1, 2, 3);
        ensemble.Start(1, 2, 3);
        ensemble.Run();
        Assert.Equal(ErrorCode.Ok, ensemble.Ask(ensemble.Client(3), Ask.Create("/c")));
        ensemble.Run();
        ensemble.Crash(Holed);
        var disk = ensemble[Holed].Disk;
        var logs = DataFiles.Logs(disk, LogFiles.Directory);
        Assert.Equal([1, 1, 2], logs.Select(log => log.Zxid.Epoch));
        disk.Delete(logs[1].Path);
        disk.SyncDirectory(LogFiles.Directory);
    }

    // The bytes that a Quoll leader with the same history sends after its version.
    private static byte[] InfoOf(SteppedServer server, bool trustsItsTree) =>
        new LeaderInfo(server.Reloaded().Record.Table, IsEstablished: true, trustsItsTree).Write()[sizeof(int)..].ToArray();

    private static ScriptedLeader Follow(SteppedServer server, byte[]? info)
    {
        var leader = new ScriptedLeader(server, 2).Elect();
        leader.OfferEpoch(info);
        leader.Wire.Take(PacketType.AckEpoch);
        return leader.Say(PacketType.Diff, Z.Of(1, 2)).Finish();
    }

    private static void Tell(ScriptedLeader leader, Zxid zxid, ulong? digest = null)
    {
        var txn = DataDirectory.TxnOf(zxid);
        leader.Say(PacketType.Proposal, zxid, digest is { } of ? Txns.WithDigest(txn, of) : txn).Commit(zxid);
    }

    private static SteppedServer Follower() =>
        new(SteppedServer.Options(1, SteppedServer.Config(3)), new DataDirectory().Log(1, 1, 2).Epochs(1, 1).Disk);
}

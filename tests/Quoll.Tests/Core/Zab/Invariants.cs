using Quoll.Core.Election;
using Quoll.Protocol;
using Quoll.Protocol.Records;
using Quoll.Tests.Storage;

namespace Quoll.Tests.Core.Zab;

/// <summary>
/// Checks each message that a server sends against its disk, read at that moment.
/// <c>docs/internals/simulator.md</c> lists the invariants.
/// </summary>
internal static class Invariants
{
    /// <summary>The zxid in a server's vote is the last one on its disk (I4).</summary>
    public static void OfVote(SteppedServer server, byte[] message)
    {
        Assert.True(Notification.TryRead(message, out var said));
        if (said.State == ServerState.Looking)
            OfVote(server, said.Vote);
    }

    /// <summary>The same for answers in the basic election.</summary>
    public static void OfDatagram(SteppedServer server, byte[] bytes)
    {
        if (ElectionAnswer.TryRead(bytes, out var said) && said.State == ServerState.Looking)
            OfVote(server, said.Vote);
    }

    private static void OfVote(SteppedServer server, Vote vote)
    {
        // A server that does not stand for election votes with zxid -1.
        if (vote.Leader != server.Id || vote.Zxid.Value == -1)
            return;
        var disk = Disk(server);
        Assert.True(disk.Last == vote.Zxid, $"server {server.Id} votes {vote.Zxid}, and its disk has {disk.Last} (I4)");
        Assert.True(disk.Current >= vote.PeerEpoch, $"server {server.Id} votes epoch {vote.PeerEpoch} > {disk.Current} (I4)");
    }

    public static void OfPacket(SteppedServer server, Packet packet)
    {
        switch (packet.Type)
        {
            case PacketType.AckEpoch when packet.Zxid.Value != -1:
                var promised = Disk(server);
                Assert.True(promised.Last == packet.Zxid, $"server {server.Id} sends {packet}, and its disk has {promised.Last} (I4)");
                break;
            case PacketType.Ack when packet.Zxid.Counter == 0:
                var epoch = Disk(server).Current;
                Assert.True(epoch == packet.Zxid.Epoch, $"server {server.Id} sends {packet}, and its epoch is {epoch} (I5, I6)");
                break;
            case PacketType.Ack:
                var last = Disk(server).Last;
                Assert.True(last >= packet.Zxid, $"server {server.Id} sends {packet}, and its disk ends at {last} (I6)");
                break;
            case PacketType.LeaderInfo:
                var accepted = Disk(server).Accepted;
                Assert.True(accepted == packet.Zxid.Epoch, $"server {server.Id} sends {packet}, and has accepted {accepted}");
                break;
        }
    }

    /// <summary>Reads what a restart would find. Zxids increase (I8), and no epoch is older than the last zxid (I7).</summary>
    public static (Zxid Last, long Accepted, long Current) Disk(SteppedServer server)
    {
        var last = default(Zxid);
        foreach (var txn in LogFiles.ReadAll(server.Disk))
        {
            var zxid = Txns.ZxidOf(txn);
            var follows = zxid.Epoch == last.Epoch ? zxid == last.Next || last == default : zxid.Epoch > last.Epoch;
            Assert.True(follows, $"the log of server {server.Id} goes from {last} to {zxid} (I8)");
            last = zxid;
        }

        var state = server.Reloaded();
        Assert.True(
            state.LastZxid.Epoch <= state.CurrentEpoch && state.CurrentEpoch <= state.AcceptedEpoch,
            $"server {server.Id} has {state.LastZxid}, current epoch {state.CurrentEpoch} and accepted {state.AcceptedEpoch} (I7)");
        return (state.IsLost ? new Zxid(-1) : state.LastZxid, state.AcceptedEpoch, state.CurrentEpoch);
    }
}

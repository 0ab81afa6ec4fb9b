using System.Buffers;
using Quoll.Core;
using Quoll.Hosting;
using Quoll.Protocol;
using Quoll.Storage;

namespace Quoll.Simulator;

/// <summary>
/// Sends learners the history that they lack from a server's disk, as a thread of its own would. It reads some time after the request, and
/// on a slow line a tree takes longer than <c>initLimit</c>.
/// </summary>
/// <param name="simulation">The simulation.</param>
/// <param name="send">Sends bytes to the other side, after all that is queued.</param>
/// <param name="transmit">Sends bytes to the other side at once.</param>
/// <param name="fail">Called if the history is not on disk.</param>
internal sealed class SimHistorySender(
    Simulation simulation, Action<SimLinkEnd, byte[]> send, Action<SimLinkEnd, byte[]> transmit, Action<SimLinkEnd> fail)
{
    private const int ChunkSize = 4096;
    private const int SlowChunks = 20;
    private const int SlowChunkSize = 512;
    private const int SlowChunkTime = 200_000;

    public void Send(SimLinkEnd? end, PeerEffect part)
    {
        if (end is { Closed: false })
            SimNetwork.InOrder(end, () => Begin(end, part));
    }

    private void Begin(SimLinkEnd end, PeerEffect part)
    {
        end.IsReading = true;
        var late = simulation.Chance(0.1) ? 500_000 : 2_000;
        simulation.After(simulation.Between(0, late), () => Read(end, part));
    }

    private void Read(SimLinkEnd end, PeerEffect part)
    {
        if (end.Life != end.Server.Life)
            return;
        simulation.Say($"{end.Server.Id} sends {part.Kind} {part.From} {part.To} to {end.Other.Server.Id}");
        var all = new ArrayBufferWriter<byte>();
        var reading = HistoryReader.Write(end.Server.Files, SimServer.MaxTxn, part, all, () => true);
        if (reading.Missing is { } why)
        {
            simulation.Say($"{end.Server.Id} does not have this history: {why}");
            end.Server.Do(peer => peer.OnHistoryMissing(part));
            fail(end);
            return;
        }

        simulation.Sent.Add(simulation.Now, end.Server.Id, end.Other.Server.Id, all.WrittenSpan);
        var size = simulation.Traits.HistoryIsSlow ? Math.Max(SlowChunkSize, all.WrittenCount / SlowChunks) : ChunkSize;
        var chunks = all.WrittenSpan.ToArray().Chunk(size);
        Stream(end, new Queue<byte[]>(chunks));
    }

    private void Stream(SimLinkEnd end, Queue<byte[]> chunks)
    {
        while (end.Life == end.Server.Life && chunks.TryDequeue(out var chunk))
        {
            transmit(end, chunk);
            if (!(simulation.Traits.HistoryIsSlow || simulation.IsSlow) || chunks.Count == 0)
                continue;
            if (!end.Closed)
                end.Server.Do(peer => peer.OnSending(end.Link!));
            if (simulation.IsSlow)
                simulation.Network.WhenSent(end, () => Stream(end, chunks));
            else
                simulation.After(SlowChunkTime, () => Stream(end, chunks));
            return;
        }

        end.IsReading = false;
        while (!end.IsReading && end.Waiting.TryDequeue(out var next))
            next();
    }

    /// <summary>
    /// Sends an older tree and the log after it to a learner that would otherwise be told to truncate its log after
    /// <paramref name="zxid"/>. False if the disk does not have them.
    /// </summary>
    public bool SendTreeUpTo(SimLinkEnd end, Zxid zxid, Func<Zxid, byte[]> introduce)
    {
        var snapshots = DataFiles.Snapshots(end.Server.Disk, SimServer.Directory);
        var snapshot = snapshots.FindLastIndex(each => each.Zxid <= zxid);
        if (snapshot < 0)
            return false;
        var log = new ArrayBufferWriter<byte>();
        var files = new HistoryFiles(end.Server.Disk, SimServer.Directory, end.Server.LogDirectory, SimServer.MaxTxn);
        if (!files.Read(snapshots[snapshot].Zxid, zxid, Add))
            return false;
        send(end, introduce(snapshots[snapshot].Zxid));
        Send(end, new PeerEffect(PeerEffectKind.SendSnapshot, end.Link, From: snapshots[snapshot].Zxid));
        send(end, log.WrittenSpan.ToArray());
        return true;

        bool Add(Zxid next, ReadOnlySpan<byte> txn)
        {
            LearnerPackets.WriteCommitted(log, next, txn);
            return true;
        }
    }
}

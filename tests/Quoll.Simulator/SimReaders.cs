using Quoll.Core;
using Quoll.Core.Requests;
using Quoll.Hosting.Clients;
using Quoll.Protocol;

namespace Quoll.Simulator;

/// <summary>
/// The threads on which a server answers reads between two steps of its peer. Each read is given to any of them, and sometimes to none, as
/// if all were busy.
/// </summary>
internal sealed class SimReaders(Simulation simulation, SimServer server, QuorumPeer peer)
{
    private readonly SharedReads[] _threads = [peer.AddReads(), peer.AddReads(), peer.AddReads()];

    /// <summary>Answers a connection's request. False if the peer has to handle it in a step.</summary>
    public bool TryRead(ClientChannel channel)
    {
        if (!simulation.Traits.ReadsAreShared || simulation.Chance(0.3))
            return false;
        var (reads, replies, before) = (_threads[simulation.Random.Next(_threads.Length)], ReplyBatch.Begin(), State());
        var isDone = server.Clients!.TryRead(channel, reads, replies, server.Clock);
        if (State() != before)
            simulation.ReportStep($"server {server.Id}: a read has changed something before the next step");
        replies.Send();
        return isDone;
    }

    private (ulong Digest, int Watches, int Sessions, Zxid Last) State() =>
        (peer.Introspection.Digest, peer.Introspection.WatchCount, peer.Introspection.Sessions.Count, peer.LastProcessed);
}

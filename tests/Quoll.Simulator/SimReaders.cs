using Quoll.Core;
using Quoll.Core.Requests;
using Quoll.Protocol;

namespace Quoll.Simulator;

/// <summary>
/// The threads on which a server answers reads between two steps of its peer. Each read is given to any of them, and sometimes to none, as
/// if all were busy.
/// </summary>
internal sealed class SimReaders(Simulation simulation, SimServer server, QuorumPeer peer)
{
    private readonly SharedReads[] _threads = [peer.AddReads(), peer.AddReads(), peer.AddReads()];

    /// <summary>Returns the answer; null if the peer has to handle the request in a step.</summary>
    public byte[]? TryRead(Core.Requests.Client client, byte[] frame)
    {
        if (!simulation.Traits.ReadsAreShared || simulation.Chance(0.3))
            return null;
        var reads = _threads[simulation.Random.Next(_threads.Length)];
        var before = State();
        if (!peer.TryRead(reads, client, frame, server.Clock))
            return null;
        if (State() != before)
            simulation.ReportStep($"server {server.Id}: a read has changed something before the next step");
        var answer = reads.Lane.Bytes.Written.ToArray();
        reads.Lane.Clear();
        return answer;
    }

    private (ulong Digest, int Watches, int Sessions, Zxid Last) State() =>
        (peer.Introspection.Digest, peer.Introspection.WatchCount, peer.Introspection.Sessions.Count, peer.LastProcessed);
}

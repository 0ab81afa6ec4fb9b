using Quoll.Core;
using Quoll.Hosting.Clients;

namespace Quoll.Simulator.Checks;

/// <summary>Checks that each share of a server's memory keeps its bound, and that no counter leaks (I15).</summary>
internal sealed class MemoryChecker(Simulation simulation, SimServer server)
{
    private const int StepsBetweenAudits = 64;

    /// <summary>A server looks at a limit before it receives or copies, so it may be one buffer beyond it.</summary>
    private const int OneBuffer = 64 * 1024;

    /// <summary>Each session may always have a small request under way.</summary>
    private const int PerConnection = 2 * RequestMemory.Small;

    /// <summary>A learner's backlog is counted in parts of this size.</summary>
    private const int BacklogPart = 256 * 1024;

    private static readonly MemoryPart[] Parts = Enum.GetValues<MemoryPart>();

    private readonly MemoryLimits _limits = server.Options.Memory;
    private readonly long _requestLimit = server.Options.OutstandingBytesLimit;
    private readonly List<ClientChannel> _channels = [];
    private int _mostChannels;
    private long _largestTree;
    private long _steps;

    /// <summary>The memory that the server holds although it has no load; null if there is none.</summary>
    public string? Leftover => (server.Clients!, server.Peer!.Introspection) switch
    {
        ({ Memory.Bytes: not 0 and var bytes }, _) => $"{bytes} bytes of replies",
        ({ Received.Bytes: not 0 and var bytes }, _) => $"{bytes} received bytes",
        (_, { OutstandingBytes: not 0 and var bytes }) => $"{bytes} bytes of requests",
        (_, { WatchBytes: not 0 and var bytes }) => $"{bytes} bytes of watches",
        _ when Backlog != 0 => $"{Backlog} bytes for learners",
        (_, { Tree: var tree }) when tree.Reserved > MemoryFor(tree.Size) =>
            $"{tree.Reserved} bytes for a tree of {tree.Size}",
        _ => null,
    };

    private long Backlog => server.Peer!.Master?.BacklogBytes ?? 0;

    /// <summary>A learner without the second connection must go on reading while its disk is behind.</summary>
    private long Unsynced => simulation.Neighbours.AreMixed ? _limits.Learners : 0;

    public void OnConnected(ClientChannel channel)
    {
        _channels.Add(channel);
        _mostChannels = Math.Max(_mostChannels, _channels.Count);
    }

    public void AfterStep()
    {
        var (clients, peer) = (server.Clients!, server.Peer!.Introspection);
        if (Parts.Sum(peer.Memory.UseOf) > _limits.Usable)
        {
            var uses = string.Join(", ", Parts.Select(part => $"{part} {peer.Memory.UseOf(part)}"));
            simulation.Report($"server {server.Id} uses more than its {_limits.Usable} bytes: {uses}");
        }

        Bound("replies and events", clients.Memory.Bytes, (_limits.Replies / 4 * 7) + OneBuffer);
        Bound("received requests", clients.Received.Bytes, clients.Received.Limit + OneBuffer);
        Bound("learners' backlogs", Backlog, _limits.Learners + BacklogPart);
        Bound("znodes", peer.Tree.Size - OneBuffer, _limits.TreeSize);

        // The watches' limit follows the size that the tree had at the start of the step.
        Bound("watches and znodes", peer.WatchBytes + peer.Memory.UseOf(MemoryPart.Tree) - OneBuffer, _limits.Tables);

        // Beside its own requests, a server has the proposals for those of all servers.
        var requests = _requestLimit + OneBuffer + (_mostChannels * PerConnection);
        Bound("requests under way", peer.OutstandingBytes, ((1 + simulation.Servers.Count) * requests) + Unsynced);

        // Pages are freed over many steps, so only Leftover compares them with the present size.
        _largestTree = Math.Max(_largestTree, peer.Tree.Size);
        Bound("the tree's pages", peer.Tree.Reserved, MemoryFor(_largestTree));
        if (++_steps % StepsBetweenAudits == 0)
            Audit(clients);
    }

    private static long MemoryFor(long treeSize) => (treeSize * 3 / 2) + (16 << 20);

    private static long Counted(FrameBuffer buffer) => buffer.Size > RequestMemory.Small ? buffer.Size : 0;

    private void Audit(ClientScheduler clients)
    {
        _channels.RemoveAll(channel => channel.State == ChannelState.Released);
        var buffers = _channels.Sum(channel => Counted(channel.Arrived) + Counted(channel.Requests));
        if (clients.Received.Bytes != buffers)
            simulation.Report($"server {server.Id} counts {clients.Received.Bytes} received bytes, but has {buffers}");
        if (clients.Memory.Bytes != 0 && _channels.TrueForAll(channel => channel.Replies.IsIdle))
            simulation.Report($"server {server.Id} counts {clients.Memory.Bytes} bytes of replies, but none wait");
    }

    private void Bound(string share, long bytes, long bound)
    {
        if (bytes > bound)
            simulation.Report($"server {server.Id}: {share} exceed their bound of {bound} bytes by {bytes - bound}");
    }
}

using Quoll.Core;

namespace Quoll.Simulator.Slow;

/// <summary>Derives the time of a server's step from its work, so that it is the same on every machine.</summary>
internal sealed class StepCost
{
    private const int MicrosecondsPerTransaction = 20;
    private const int MicrosecondsPerZnode = 2;
    private const int MicrosecondsPerReply = 5;
    private const int BytesPerMicrosecond = 1_000;

    private int _znodes;

    /// <summary>The factor by which the processor is slower than usual.</summary>
    public int Slowness { get; set; } = 1;

    /// <summary>Returns the time (µs) of the step whose effects are in the peer's outbox.</summary>
    public long Measure(QuorumPeer peer)
    {
        var (outbox, znodes) = (peer.Outbox, peer.Introspection.ZnodeCount);
        long time = Math.Abs(znodes - _znodes) * MicrosecondsPerZnode;
        _znodes = znodes;
        foreach (var effect in outbox.Disk.Effects)
        {
            time += effect.Kind == DiskEffectKind.Append ? MicrosecondsPerTransaction : 0;
            time += effect.Bytes.Length / BytesPerMicrosecond;
        }

        foreach (var effect in outbox.Clients.Effects)
            time += MicrosecondsPerReply + (effect.Length / BytesPerMicrosecond);
        return time * Slowness;
    }
}

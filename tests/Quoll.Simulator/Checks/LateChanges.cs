using Quoll.Protocol;
using Quoll.Simulator.Clients;

namespace Quoll.Simulator.Checks;

/// <summary>
/// A change without a reply must not run after its client could look for it, nor after a farewell (I13).
/// </summary>
internal static class LateChanges
{
    /// <param name="simulation">The simulation.</param>
    /// <param name="change">The change.</param>
    /// <param name="zxid">The committed transaction that it became.</param>
    /// <param name="mayBeLocal">A local session is resumed without the leader.</param>
    public static void Check(Simulation simulation, Operation change, long zxid, bool mayBeLocal)
    {
        if (change.IsDisowned)
            simulation.Report($"{change} runs as 0x{zxid:x}, although its server has said farewell");
        if (change.Resumed is not { } resumed)
            return;

        // Without a logged move, a leader may answer before earlier changes are committed, or after it was deposed.
        var isLate = simulation.Traits.AllLogMoves && simulation.Neighbours.AllGrantLeases && !mayBeLocal
            ? zxid > resumed.Committed
            : change.Epoch <= resumed.Epoch && resumed.Epoch < new Zxid(zxid).Epoch;
        if (isLate)
            simulation.Report($"{change} runs as 0x{zxid:x}, after its session was resumed at 0x{resumed.Committed:x}");
    }
}

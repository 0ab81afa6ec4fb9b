using Quoll.Protocol;
using Quoll.Protocol.Jute;
using Quoll.Protocol.Records;
using Quoll.Simulator.Clients;

namespace Quoll.Simulator.Checks;

/// <summary>Each change of a writer runs at most once, in order, and not after its session was resumed.</summary>
internal static class WriterChecker
{
    public static void Check(Simulation simulation, IEnumerable<Writer> writers, bool hasLocalSessions)
    {
        var runs = simulation.Ledger.Committed.ToLookup(zxid => ValueIn(simulation.Ledger.Entries[zxid].Txn));
        foreach (var session in writers.SelectMany(writer => writer.Changes).GroupBy(change => change.Session))
        {
            var last = 0L;
            foreach (var change in session)
            {
                long[] zxids = [.. runs[change.Value]];
                var isConfirmed = change is { Returned: not null, Error: ErrorCode.Ok };
                if (isConfirmed ? !zxids.SequenceEqual([change.Zxid]) : zxids.Length > 1)
                {
                    simulation.Report(
                        $"{change}, answered with 0x{change.Zxid:x}, runs as [{string.Join(", ", zxids.Select(Hex))}]");
                }

                if (zxids is not [var zxid])
                    continue;
                if (zxid < last)
                    simulation.Report($"{change} runs as {Hex(zxid)}, before an earlier change of its session");
                last = zxid;
                LateChanges.Check(simulation, change, zxid, hasLocalSessions);
            }
        }
    }

    private static string Hex(long zxid) => $"0x{zxid:x}";

    private static string? ValueIn(byte[] txn)
    {
        var reader = new JuteReader(txn);
        return (OpCode)TxnHeader.Read(ref reader).Type switch
        {
            OpCode.SetData => SetDataTxn.Read(ref reader).Data.ToString(),
            OpCode.Create or OpCode.Create2 => CreateTxn.Read(ref reader).Data.ToString(),
            _ => null,
        };
    }
}

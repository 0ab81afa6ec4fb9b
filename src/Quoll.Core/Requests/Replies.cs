using System.Runtime.InteropServices;
using Quoll.Core.Clients;
using Quoll.Protocol;
using Quoll.Protocol.Jute;
using Quoll.Protocol.Records;

namespace Quoll.Core.Requests;

/// <summary>Answers changes once they are applied here.</summary>
internal sealed class Replies(ClientLane lane)
{
    public void Reply(Client client, in PendingWrite asked, TxnApplier applied, ReadOnlySpan<byte> txn, long zxid)
    {
        var op = asked.Op;
        var failed = applied.Results.Count > 0 && applied.Results[0].Type == OpCode.Error && op != OpCode.Multi;
        var error = failed ? applied.Error : ErrorCode.Ok;
        // A malformed multi became a single error transaction.
        if (op == OpCode.Multi && applied.Header.Type == (int)OpCode.Error)
            error = applied.Error;
        var writer = lane.BeginReply(asked.Xid, zxid, error);
        if (error == ErrorCode.Ok && op == OpCode.Multi)
            WriteMulti(ref writer, asked.HiddenOps, applied, txn);
        else if (error == ErrorCode.Ok && op != OpCode.CloseSession)
            WriteBody(ref writer, op, applied.Results is [var first, ..] ? first : default, txn);

        lane.EndFrame(ref writer, client);
    }

    private static void WriteMulti(
        ref JuteWriter writer, OpCode[]? hiddenOps, TxnApplier applied, ReadOnlySpan<byte> txn)
    {
        var part = 0;
        foreach (ref readonly var result in CollectionsMarshal.AsSpan(applied.Results))
        {
            if (!MultiRequest.EndsPart(hiddenOps, part, result))
                continue;
            var asked = part < hiddenOps?.Length ? hiddenOps[part] : default;
            part++;
            if (result.Type == OpCode.Error)
            {
                writer.Write(new MultiHeader(-1, false, (int)result.Error));
                writer.Write(new ErrorResponse((int)result.Error));
                continue;
            }

            var shown = result.Type switch
            {
                _ when Operations.IsExtension(asked) => asked,
                OpCode.CreateTtl or OpCode.CreateContainer => OpCode.Create2,
                OpCode.Create when asked == OpCode.Create2 => asked,
                _ => result.Type,
            };
            writer.Write(new MultiHeader((int)shown, false, 0));
            WriteBody(ref writer, shown, result, txn);
        }

        writer.Write(new MultiHeader(-1, true, -1));
    }

    private static void WriteBody(ref JuteWriter writer, OpCode op, in TxnResult result, ReadOnlySpan<byte> txn)
    {
        var path = txn.Slice(result.PathOffset, result.PathLength);
        switch (op)
        {
            case OpCode.Create or OpCode.CreateIfNotExists:
                writer.Write(new CreateResponse(path));
                break;
            case OpCode.Create2 or OpCode.CreateTtl or OpCode.CreateContainer:
                writer.Write(new Create2Response(path, result.Stat));
                break;
            case OpCode.SetData or OpCode.SetAcl:
                writer.Write(result.Stat);
                break;
            case OpCode.Delete or OpCode.Check or OpCode.CheckNotExists or OpCode.RemoveRecursive:
                break;
            case OpCode.Reconfig:
                var reader = new JuteReader(txn);
                _ = TxnHeader.Read(ref reader);
                writer.Write(new GetDataResponse(SetDataTxn.Read(ref reader).Data, result.Stat));
                break;
            default:
                throw new InvariantViolationException($"no reply is known for {op}");
        }
    }
}

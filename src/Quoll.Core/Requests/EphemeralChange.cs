using Quoll.Protocol;
using Quoll.Protocol.Jute;
using Quoll.Protocol.Records;

namespace Quoll.Core.Requests;

/// <summary>Detects changes that create an ephemeral znode, which a local session cannot have (<c>checkUpgradeSession</c>).</summary>
internal static class EphemeralChange
{
    public static bool IsOne(OpCode op, ReadOnlySpan<byte> body)
    {
        var reader = new JuteReader(body);
        if (op != OpCode.Multi)
            return IsOne(op, reader);
        for (var header = MultiHeader.Read(ref reader); !header.Done && !reader.Malformed; header = MultiHeader.Read(ref reader))
        {
            var part = reader;
            if (IsOne(MultiRequest.ReadEffectiveOp((OpCode)header.Type, ref reader), part))
                return true;
        }

        return false;
    }

    private static bool IsOne(OpCode op, JuteReader reader) =>
        op is OpCode.Create or OpCode.Create2 or OpCode.CreateIfNotExists
        && (CreateMode)CreateRequest.Read(ref reader).Flags is CreateMode.Ephemeral or CreateMode.EphemeralSequential
        && !reader.Malformed;
}

using Quoll.Core.Tree;
using Quoll.Protocol;
using Quoll.Protocol.Jute;
using Quoll.Protocol.Records;

namespace Quoll.Core.Requests;

/// <summary>
/// The znodes by which a server announces ClickHouse's extensions. They are not in the tree, so no other server and no
/// file gets them. Their czxid is 0, unlike that of any znode that a client has created.
/// </summary>
internal static class KeeperZnodes
{
    private static ReadOnlySpan<byte> Flags => "/keeper/feature_flags"u8;

    /// <summary>For clients from before the flags. Version 2 stands for filtered lists and multis of reads.</summary>
    private static ReadOnlySpan<byte> ApiVersion => "/keeper/api_version"u8;

    public static bool IsOne(ReadOnlySpan<byte> path) => path.SequenceEqual(Flags) || path.SequenceEqual(ApiVersion);

    /// <summary>The data of such a znode; null for other reads, and while the server announces nothing.</summary>
    public static byte[]? Find(Database database, OpCode op, ReadOnlySpan<byte> path)
    {
        var features = database.Features is { } known && IsOne(path) ? (int)known.OfAll : 0;
        if (features == 0 || op is not (OpCode.GetData or OpCode.Exists))
            return null;
        return path.SequenceEqual(Flags) ? [(byte)(features >> 8), (byte)(features & 0xff)] : [(byte)'2'];
    }

    /// <summary>Writes the answer to getData, or to exists.</summary>
    public static void Write(ref JuteWriter writer, OpCode op, byte[] data)
    {
        if (op == OpCode.GetData)
            writer.WriteBytes(data);
        writer.Write(default(Stat) with { DataLength = data.Length });
    }
}

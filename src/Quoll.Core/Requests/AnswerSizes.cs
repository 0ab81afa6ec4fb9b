using Quoll.Core.Access;
using Quoll.Core.Clients;
using Quoll.Core.Tree;
using Quoll.Protocol;
using Quoll.Protocol.Jute;
using Quoll.Protocol.Records;

namespace Quoll.Core.Requests;

/// <summary>Finds out how long the answer to a read is, before the server takes memory for it.</summary>
internal sealed class AnswerSizes(DataTree tree, AccessControl access)
{
    /// <summary>The header and the stat of a part in a multi, and the length of its data.</summary>
    private const int PartOverhead = 9 + ClientLane.StatLength + sizeof(int);

    /// <summary>The bytes that depend on the tree, at most; 0 for operations whose answers are never large.</summary>
    public long Of(in ClientRequest read) => read.Op switch
    {
        OpCode.GetData or OpCode.GetChildren or OpCode.GetChildren2 => OfZnode(read.Op, Readable(read)),
        OpCode.FilteredList => OfZnode(read.Op, Readable(read)),
        OpCode.GetAcl => Find(PathOf(read)) is > 0 and var node ? tree.Acls[tree[node].Acl].Encoded.Length : 0,
        OpCode.MultiRead => OfMulti(read),
        OpCode.GetEphemerals => OfEphemerals(read),
        _ => 0,
    };

    /// <summary>The znode whose long list of children answers a read; 0 if there is none.</summary>
    public int LongListOf(in ClientRequest read)
    {
        var node = read.Op is OpCode.GetChildren or OpCode.GetChildren2 ? Readable(read) : 0;
        return node != 0 && tree.Lists.IsLong(node) ? node : 0;
    }

    /// <summary>The large value or the cached list that answers a read; null if the answer needs a copy.</summary>
    public SharedBytes? SharedOf(in ClientRequest read) => read.Op switch
    {
        OpCode.GetData when Readable(read) is > 0 and var node => tree.SharedDataOf(tree[node]),
        _ => LongListOf(read) is > 0 and var node ? tree.Lists.Find(node) : null,
    };

    /// <summary>The beginning of all paths that <c>getEphemerals</c> lists.</summary>
    public static ReadOnlySpan<byte> EphemeralPrefix(ReadOnlySpan<byte> given)
    {
        // Java's String.trim removes all characters up to and including the space.
        var first = given.IndexOfAnyExceptInRange((byte)0, (byte)' ');
        var last = given.LastIndexOfAnyExceptInRange((byte)0, (byte)' ');
        return first < 0 || (first == last && given[first] == '/') ? default : given;
    }

    private static JuteBytes PathOf(in ClientRequest read) => new JuteReader(read.Body).ReadBytes();

    private int Find(JuteBytes path) => path.IsNull ? 0 : tree.Find(path.Span);

    private int Readable(in ClientRequest read) => Readable(PathOf(read), read.Identities);

    private int Readable(JuteBytes path, ProvedIdentity[] identities) =>
        Find(path) is > 0 and var node && access.Allows(tree.Acls[tree[node].Acl], Permissions.Read, identities)
            ? node
            : 0;

    private long OfZnode(OpCode op, int node) =>
        node == 0 ? 0 : op == OpCode.GetData ? Math.Max(tree[node].DataLength, 0) : tree.Lists.SizeOf(node);

    private long OfMulti(in ClientRequest read)
    {
        var reader = new JuteReader(read.Body);
        var size = 0L;
        while (MultiHeader.Read(ref reader) is { Done: false } header && !reader.Malformed)
        {
            var op = (OpCode)header.Type;
            if (!MultiRequest.IsRead(op, withExtensions: true))
                break;
            var path = ReadRequest.Read(ref reader).Path;
            _ = FilteredLists.ReadFilter(op, ref reader);
            size += PartOverhead + (op == OpCode.Exists ? 0 : OfZnode(op, Readable(path, read.Identities)));
        }

        return size;
    }

    private long OfEphemerals(in ClientRequest read)
    {
        var prefix = EphemeralPrefix(PathOf(read).Span);
        var size = 0L;
        var first = tree.Owned.FirstEphemeral(read.Client.SessionId);
        for (var node = first; node != 0; node = tree.BranchOf(node).NextOwned)
        {
            var path = tree.PathOf(node);
            size += path.StartsWith(prefix) ? sizeof(int) + path.Length : 0;
        }

        return size;
    }
}

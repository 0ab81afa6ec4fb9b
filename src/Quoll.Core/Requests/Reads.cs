using Quoll.Core.Access;
using Quoll.Core.Tree;
using Quoll.Core.Watches;
using Quoll.Protocol;
using Quoll.Protocol.Jute;
using Quoll.Protocol.Records;

namespace Quoll.Core.Requests;

/// <summary>A request, with the identities that its connection had when it arrived.</summary>
internal readonly ref struct ClientRequest(Client client, int xid, OpCode op, ProvedIdentity[] identities, ReadOnlySpan<byte> body)
{
    public Client Client { get; } = client;

    public int Xid { get; } = xid;

    public OpCode Op { get; } = op;

    public ProvedIdentity[] Identities { get; } = identities;

    public ReadOnlySpan<byte> Body { get; } = body;
}

/// <summary>Takes the watch that a read sets.</summary>
internal delegate void WatchSetter(WatchTable table, ReadOnlySpan<byte> path, Client client);

/// <summary>
/// Answers reads from the current tree. Paths are looked up literally. The common replies are written straight from the tree, without
/// allocations.
/// </summary>
internal sealed class Reads(Database database, AccessControl access, WatchManager watches, ClientLane lane)
{
    /// <summary>Offset of the error in a frame: after the length, the xid and the zxid.</summary>
    private const int ErrorOffset = 16;

    /// <summary>The longest reply, in bytes: far more than clients accept, and far less than an array can hold.</summary>
    private const int MaxReplySize = 128 * 1024 * 1024;

    private readonly DataTree _tree = database.Tree;
    private readonly WatchRequests _watchRequests = new(database, watches);

    public WatchSetter Watch { get; init; } = static (table, path, client) => table.Add(path, client, WatchModes.Standard);

    private long Zxid => database.LastProcessed.Value;

    public ErrorCode Answer(in ClientRequest read)
    {
        var mark = lane.Bytes.Length;
        var reader = new JuteReader(read.Body);
        var error = read.Op switch
        {
            OpCode.GetData => GetData(read, ref reader),
            OpCode.Exists => Exists(read, ref reader),
            OpCode.GetChildren or OpCode.GetChildren2 => GetChildren(read, ref reader),
            OpCode.GetAcl => GetAcl(read, ref reader),
            OpCode.GetAllChildrenNumber => GetAllChildrenNumber(read, ref reader),
            OpCode.GetEphemerals => GetEphemerals(read, ref reader),
            OpCode.WhoAmI => WhoAmI(read),
            OpCode.Sync => Sync(read, ref reader),
            OpCode.MultiRead => MultiRead(read),
            OpCode.AddWatch => AddWatch(read, ref reader),
            OpCode.SetWatches or OpCode.SetWatches2 or OpCode.CheckWatches or OpCode.RemoveWatches => WithoutBody(read, ref reader),
            OpCode.Ping => Ping(read),
            OpCode.Error => ErrorCode.ThrottledOp,
            _ => throw new InvariantViolationException($"{read.Op} is not a read"),
        };
        if (error == ErrorCode.Ok)
            return error;
        Invariant.Holds(lane.Bytes.Length >= mark);
        lane.Reply(read.Client, read.Xid, Zxid, error);
        return error;
    }

    /// <summary>Estimates the size of an answer; 0 for operations whose answers are never large.</summary>
    public int SizeOf(OpCode op, ReadOnlySpan<byte> body)
    {
        const int Name = 32;
        const int Several = 1024 * 1024;
        if (op == OpCode.MultiRead)
            return Several;
        if (op is not (OpCode.GetData or OpCode.GetChildren or OpCode.GetChildren2))
            return 0;
        var reader = new JuteReader(body);
        var path = reader.ReadBytes();
        var node = path.IsNull ? 0 : _tree.Find(path.Span);
        return node == 0 ? 0 : op == OpCode.GetData ? _tree.DataOf(node).Length : _tree.ChildCountOf(node) * Name;
    }

    private ErrorCode Find(in ClientRequest read, JuteBytes path, bool malformed, Permissions wanted, out int node)
    {
        node = 0;
        if (malformed || path.IsNull)
            return ErrorCode.MarshallingError;
        node = _tree.Find(path.Span);
        if (node == 0)
            return ErrorCode.NoNode;
        return Allows(node, wanted, read.Identities) ? ErrorCode.Ok : ErrorCode.NoAuth;
    }

    private bool Allows(int node, Permissions wanted, ProvedIdentity[] identities) =>
        access.Allows(_tree.Acls[_tree[node].Acl], wanted, identities);

    private ErrorCode GetData(in ClientRequest read, ref JuteReader reader)
    {
        var request = ReadRequest.Read(ref reader);
        var error = Find(read, request.Path, reader.Malformed, Permissions.Read, out var node);
        if (error != ErrorCode.Ok)
            return error;
        if (request.Watch)
            Watch(watches.Data, request.Path.Span, read.Client);
        var writer = Begin(read);
        writer.Write(new GetDataResponse(DataOf(node), _tree.StatOf(node)));
        lane.EndFrame(ref writer, read.Client);
        return ErrorCode.Ok;
    }

    private ErrorCode Exists(in ClientRequest read, ref JuteReader reader)
    {
        var request = ReadRequest.Read(ref reader);
        if (!reader.Malformed && request.Path.Span.Contains((byte)0))
            return ErrorCode.BadArguments;
        var error = Find(read, request.Path, reader.Malformed, Permissions.Read, out var node);
        if (request.Watch && error is ErrorCode.Ok or ErrorCode.NoNode)
            Watch(watches.Data, request.Path.AsEchoed().Span, read.Client);
        if (error != ErrorCode.Ok)
            return error;
        var writer = Begin(read);
        writer.Write(_tree.StatOf(node));
        lane.EndFrame(ref writer, read.Client);
        return ErrorCode.Ok;
    }

    private ErrorCode GetChildren(in ClientRequest read, ref JuteReader reader)
    {
        var request = ReadRequest.Read(ref reader);
        var error = Find(read, request.Path, reader.Malformed, Permissions.Read, out var node);
        if (error != ErrorCode.Ok)
            return error;
        var writer = Begin(read);
        WriteChildren(ref writer, node);
        if (writer.Written > MaxReplySize)
            return TooLarge();
        if (request.Watch)
            Watch(watches.Children, request.Path.Span, read.Client);
        if (read.Op == OpCode.GetChildren2)
            writer.Write(_tree.StatOf(node));
        lane.EndFrame(ref writer, read.Client);
        return ErrorCode.Ok;
    }

    private ErrorCode GetAcl(in ClientRequest read, ref JuteReader reader)
    {
        var request = PathRequest.Read(ref reader);
        var error = Find(read, request.Path, reader.Malformed, Permissions.Read | Permissions.Admin, out var node);
        if (error != ErrorCode.Ok)
            return error;
        var acl = _tree.Acls[_tree[node].Acl];
        if (!Allows(node, Permissions.Admin, read.Identities))
            acl = new AclList(AccessControl.Redact(acl.Entries));
        var writer = Begin(read);
        writer.Write(new GetAclResponse(acl.Vector, _tree.StatOf(node)));
        lane.EndFrame(ref writer, read.Client);
        return ErrorCode.Ok;
    }

    private ErrorCode GetAllChildrenNumber(in ClientRequest read, ref JuteReader reader)
    {
        var request = PathRequest.Read(ref reader);
        var error = Find(read, request.Path, reader.Malformed, Permissions.Read, out var node);
        if (error != ErrorCode.Ok)
            return error;
        var writer = Begin(read);
        // For the empty path, the root's other name, the root itself is counted.
        var number = request.Path.Length == 0 ? _tree.Count : node == DataTree.Root ? _tree.Count - 1 : _tree.CountBelow(node);
        writer.Write(new GetAllChildrenNumberResponse(number));
        lane.EndFrame(ref writer, read.Client);
        return ErrorCode.Ok;
    }

    private ErrorCode GetEphemerals(in ClientRequest read, ref JuteReader reader)
    {
        var prefix = PathRequest.Read(ref reader).Path;
        if (reader.Malformed)
            return ErrorCode.MarshallingError;
        var trimmed = TrimAsJava(prefix.Span);
        var all = trimmed.IsEmpty || trimmed.SequenceEqual("/"u8);
        var writer = Begin(read);
        writer.WriteInt(0);
        writer.Commit();
        var countAt = lane.Bytes.Length - 4;
        var count = 0;
        for (var node = _tree.Owned.FirstEphemeral(read.Client.SessionId); node != 0; node = _tree.BranchOf(node).NextOwned)
        {
            var path = _tree.PathOf(node);
            if (!all && !path.StartsWith(prefix.Span))
                continue;
            writer.WriteBytes(path);
            count++;
            if (writer.Written > MaxReplySize)
                return TooLarge();
        }

        writer.Commit();
        lane.Bytes.Patch(countAt, count);
        lane.EndFrame(ref writer, read.Client);
        return ErrorCode.Ok;
    }

    // Java's String.trim removes all characters up to and including the space.
    private static ReadOnlySpan<byte> TrimAsJava(ReadOnlySpan<byte> text)
    {
        var first = text.IndexOfAnyExceptInRange((byte)0, (byte)' ');
        return first < 0 ? default : text[first..(text.LastIndexOfAnyExceptInRange((byte)0, (byte)' ') + 1)];
    }

    private ErrorCode WhoAmI(in ClientRequest read)
    {
        var writer = Begin(read);
        writer.WriteInt(read.Identities.Length);
        foreach (var identity in read.Identities)
        {
            JavaText.Write(ref writer, identity.Scheme);
            JavaText.Write(ref writer, access.UserOf(identity));
        }

        lane.EndFrame(ref writer, read.Client);
        return ErrorCode.Ok;
    }

    private ErrorCode Sync(in ClientRequest read, ref JuteReader reader)
    {
        var path = PathRequest.Read(ref reader).Path;
        if (reader.Malformed)
            return ErrorCode.MarshallingError;
        var writer = Begin(read);
        writer.Write(new SyncResponse(path.AsEchoed()));
        lane.EndFrame(ref writer, read.Client);
        return ErrorCode.Ok;
    }

    private ErrorCode MultiRead(in ClientRequest read)
    {
        if (!MultiRequest.IsWhole(read.Body))
            return ErrorCode.MarshallingError;
        var errorAt = lane.Bytes.Length + ErrorOffset;
        var writer = Begin(read);
        var reader = new JuteReader(read.Body);
        for (var header = MultiHeader.Read(ref reader); !header.Done; header = MultiHeader.Read(ref reader))
        {
            if (!TryReadPart(read, (OpCode)header.Type, ref reader, ref writer))
            {
                // As in Apache's server, this error has a body: what was read before it.
                writer.Commit();
                lane.Bytes.Patch(errorAt, (int)ErrorCode.MarshallingError);
                break;
            }

            if (writer.Written > MaxReplySize)
                return TooLarge();
        }

        writer.Write(new MultiHeader(-1, true, -1));
        lane.EndFrame(ref writer, read.Client);
        return ErrorCode.Ok;
    }

    private bool TryReadPart(in ClientRequest read, OpCode op, ref JuteReader reader, ref JuteWriter writer)
    {
        var path = op is OpCode.GetData or OpCode.GetChildren ? ReadRequest.Read(ref reader).Path : default;
        if (path.IsNull)
            return false;
        var error = Find(read, path, malformed: false, Permissions.Read, out var node);
        writer.Write(new MultiHeader(error == ErrorCode.Ok ? (int)op : -1, false, (int)error));
        if (error != ErrorCode.Ok)
            writer.Write(new ErrorResponse((int)error));
        else if (op == OpCode.GetData)
            writer.Write(new GetDataResponse(DataOf(node), _tree.StatOf(node)));
        else
            WriteChildren(ref writer, node);
        return true;
    }

    private ErrorCode AddWatch(in ClientRequest read, ref JuteReader reader)
    {
        var error = _watchRequests.Add(read, ref reader);
        if (error != ErrorCode.Ok)
            return error;
        var writer = Begin(read);
        writer.Write(new ErrorResponse(0));
        lane.EndFrame(ref writer, read.Client);
        return ErrorCode.Ok;
    }

    private ErrorCode WithoutBody(in ClientRequest read, ref JuteReader reader)
    {
        var error = read.Op switch
        {
            OpCode.SetWatches or OpCode.SetWatches2 => _watchRequests.Set(read, ref reader),
            _ => _watchRequests.CheckOrRemove(read, ref reader),
        };
        if (error == ErrorCode.Ok)
            lane.Reply(read.Client, read.Xid, Zxid, ErrorCode.Ok);
        return error;
    }

    private ErrorCode Ping(in ClientRequest read)
    {
        lane.Reply(read.Client, ReservedXid.Ping, Zxid, ErrorCode.Ok);
        return ErrorCode.Ok;
    }

    // No client could read such a reply: discard the part already written.
    private ErrorCode TooLarge()
    {
        lane.DropFrame();
        return ErrorCode.MarshallingError;
    }

    private JuteWriter Begin(scoped in ClientRequest read) => lane.BeginReply(read.Xid, Zxid, ErrorCode.Ok);

    private JuteBytes DataOf(int node) => _tree[node].DataLength < 0 ? default : new JuteBytes(_tree.DataOf(node));

    private void WriteChildren(ref JuteWriter writer, int node)
    {
        writer.WriteInt(_tree.ChildCountOf(node));
        for (var child = _tree.FirstChildOf(node); child != 0 && writer.Written <= MaxReplySize; child = _tree[child].NextSibling)
            writer.WriteBytes(_tree.NameOf(child));
    }
}

using System.Runtime.CompilerServices;
using System.Text;
using Quoll.Core.Access;
using Quoll.Core.Clients;
using Quoll.Core.Tree;
using Quoll.Core.Watches;
using Quoll.Protocol;
using Quoll.Protocol.Jute;
using Quoll.Protocol.Records;

namespace Quoll.Core.Requests;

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

    private const int BodyOffset = ErrorOffset + sizeof(int);

    /// <summary>The error for an answer that may fit later. Clients know that they may repeat such a read.</summary>
    public const ErrorCode NoRoom = ErrorCode.OperationTimeout;

    /// <summary>Apache's metrics add a stat to each read, also if the answer has none.</summary>
    private const int StatBytes = 68;

    private readonly DataTree _tree = database.Tree;
    private readonly WatchRequests _watchRequests = new(database, watches);
    private readonly FilteredLists _filtered = new(database.Tree, access, lane.Work);

    public WatchSetter Watch { get; init; } = static (table, path, client) => table.Add(path, client, WatchModes.Standard);

    /// <summary>Is told the client and the size of each answer that is refused as too large.</summary>
    public Action<Client, long>? OnTooLarge { get; init; }

    /// <summary>Counts the reads by namespace.</summary>
    public NamespaceBytes Counted { get; init; } = database.Tree.Namespaces.Reads;

    public AnswerSizes Sizes { get; } = new(database.Tree, access);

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
            OpCode.FilteredList => FilteredList(read, ref reader),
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
        lane.Stats.OnOperation(read.Op);
        CountWork(read);
        _filtered.EndRequest();
        if (error == ErrorCode.NoNode && database.Features is not null)
            error = ReadKeeperZnode(read);
        if (error == ErrorCode.Ok)
            return error;
        Invariant.Holds(lane.Bytes.Length >= mark);
        lane.Reply(read.Client, read.Xid, Zxid, error);
        return error;
    }

    /// <summary>Counts the work of answering a read, or of measuring its answer.</summary>
    public void CountWork(in ClientRequest read)
    {
        lane.Work.AddPaths(read.Body.Length);
        if (read.Op == OpCode.GetEphemerals)
            lane.Work.Add(_tree.Owned.CountOf(read.Client.SessionId));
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
        ref var znode = ref _tree[node];
        if (!lane.Budget.TryAllow(znode.DataLength))
            return TooLarge(read, znode.DataLength);
        Count(znode, request.Path, Math.Max(znode.DataLength, 0));
        if (request.Watch)
            Watch(watches.Data, request.Path.Span, read.Client);
        if (_tree.SharedDataOf(znode) is { } shared)
        {
            lane.Reply(read.Client, read.Xid, Zxid, shared, _tree.StatOf(node), isBuffer: true);
            return ErrorCode.Ok;
        }

        var writer = Begin(read);
        writer.WriteBytes(znode.DataLength < 0 ? default : new JuteBytes(_tree.DataOf(node)));
        writer.Write(_tree.StatOf(node));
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
        Count(_tree[node], request.Path, 0);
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
        var size = _tree.Lists.SizeOf(node);
        if (!lane.Budget.TryAllow(size))
            return TooLarge(read, size);
        var isLong = _tree.Lists.IsLong(node);
        var list = isLong ? LongList(node) : null;
        if (isLong && list is null)
            return NoRoom;
        Count(_tree[node], request.Path, _tree.Lengths.OfChildren(node));
        if (request.Watch)
            Watch(watches.Children, request.Path.Span, read.Client);
        if (list is not null)
        {
            Stat? stat = read.Op != OpCode.GetChildren ? _tree.StatOf(node) : null;
            lane.Reply(read.Client, read.Xid, Zxid, list, stat);
            return ErrorCode.Ok;
        }

        var writer = Begin(read);
        _tree.Lists.Write(node, writer.Fixed((int)size));
        if (read.Op != OpCode.GetChildren)
            writer.Write(_tree.StatOf(node));
        lane.EndFrame(ref writer, read.Client);
        return ErrorCode.Ok;
    }

    private ErrorCode FilteredList(in ClientRequest read, ref JuteReader reader)
    {
        var start = reader;
        var request = ReadRequest.Read(ref reader);
        var filter = FilteredLists.ReadFilter(read.Op, ref reader);
        if (reader.Malformed)
            return ErrorCode.MarshallingError;
        if (filter == ListFilter.All)
            return GetChildren(read, ref start);
        var error = FindFiltered(read, request.Path, filter, out var node);
        if (error != ErrorCode.Ok)
            return error;
        if (Reserve(read, _tree.Lists.SizeOf(node)) is { } refusal)
            return refusal;
        if (request.Watch)
            Watch(watches.Children, request.Path.Span, read.Client);
        var writer = Begin(read);
        Count(_tree[node], request.Path, WriteResult(ref writer, read.Op, node, filter));
        lane.EndFrame(ref writer, read.Client);
        return ErrorCode.Ok;
    }

    private ErrorCode FindFiltered(in ClientRequest read, JuteBytes path, ListFilter filter, out int node)
    {
        var error = Find(read, path, malformed: false, Permissions.Read, out node);
        var isFiltered = error == ErrorCode.Ok && filter != ListFilter.All;
        return isFiltered ? _filtered.Check(node, filter, read.Identities) : error;
    }

    private ErrorCode ReadKeeperZnode(in ClientRequest read)
    {
        if (KeeperZnodes.Find(database, read.Op, new JuteReader(read.Body).ReadBytes().Span) is not { } data)
            return ErrorCode.NoNode;
        read.Client.ExpectsKeeper |= read.Op == OpCode.GetData;
        var writer = Begin(read);
        KeeperZnodes.Write(ref writer, read.Op, data);
        lane.EndFrame(ref writer, read.Client);
        return ErrorCode.Ok;
    }

    private ErrorCode GetAcl(in ClientRequest read, ref JuteReader reader)
    {
        var request = PathRequest.Read(ref reader);
        var (reported, own) = (database.ReportedInheritance, database.Options.InheritAcls);
        if (reported is not null && Ascii.Equals(request.Path.Span, AclInheritance.ReportPath))
        {
            read.Client.KnownInheritance = reported;
            return WriteAcl(read, new AclList(AclInheritance.ReportOf(reported)), default);
        }

        if (Ascii.Equals(request.Path.Span, AclInheritance.OwnValuePath) && $"{own}" != $"{reported}")
            return WriteAcl(read, new AclList(AclInheritance.ReportOf(own)), default);
        var error = Find(read, request.Path, reader.Malformed, Permissions.Read | Permissions.Admin, out var node);
        if (error != ErrorCode.Ok)
            return error;
        var acl = _tree.Acls[_tree[node].Acl];
        if (!Allows(node, Permissions.Admin, read.Identities))
            acl = new AclList(AccessControl.Redact(acl.Entries));
        return WriteAcl(read, acl, _tree.StatOf(node));
    }

    private ErrorCode WriteAcl(in ClientRequest read, AclList acl, Stat stat)
    {
        var writer = Begin(read);
        writer.Write(new GetAclResponse(acl.Vector, stat));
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
        var number = request.Path.Length == 0 ? _tree.Count : _tree.CountBelow(node);
        writer.Write(new GetAllChildrenNumberResponse(number));
        lane.EndFrame(ref writer, read.Client);
        return ErrorCode.Ok;
    }

    private ErrorCode GetEphemerals(in ClientRequest read, ref JuteReader reader)
    {
        var prefix = AnswerSizes.EphemeralPrefix(PathRequest.Read(ref reader).Path.Span);
        if (reader.Malformed)
            return ErrorCode.MarshallingError;
        if (Reserve(read, Sizes.Of(read)) is { } refusal)
            return refusal;
        var writer = Begin(read);
        writer.WriteInt(0);
        var count = 0;
        for (var node = _tree.Owned.FirstEphemeral(read.Client.SessionId); node != 0; node = _tree.BranchOf(node).NextOwned)
        {
            var path = _tree.PathOf(node);
            lane.Work.AddPaths(path.Length);
            if (!path.StartsWith(prefix))
                continue;
            writer.WriteBytes(path);
            count++;
        }

        lane.PatchFrame(ref writer, BodyOffset, count);
        lane.EndFrame(ref writer, read.Client);
        return ErrorCode.Ok;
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
        if (!MultiRequest.IsWhole(read.Body, withExtensions: database.Features is not null))
            return ErrorCode.MarshallingError;
        if (Reserve(read, Sizes.Of(read)) is { } refusal)
            return refusal;
        var writer = Begin(read);
        var reader = new JuteReader(read.Body);
        for (var header = MultiHeader.Read(ref reader); !header.Done; header = MultiHeader.Read(ref reader))
        {
            if (!TryReadPart(read, (OpCode)header.Type, ref reader, ref writer))
            {
                // As in Apache's server, this error has a body: what was read before it.
                lane.PatchFrame(ref writer, ErrorOffset, (int)ErrorCode.MarshallingError);
                break;
            }
        }

        writer.Write(new MultiHeader(-1, true, -1));
        lane.EndFrame(ref writer, read.Client);
        return ErrorCode.Ok;
    }

    private bool TryReadPart(in ClientRequest read, OpCode op, ref JuteReader reader, ref JuteWriter writer)
    {
        var path = MultiRequest.IsRead(op, withExtensions: true) ? ReadRequest.Read(ref reader).Path : default;
        if (path.IsNull)
            return false;
        var filter = FilteredLists.ReadFilter(op, ref reader);
        var error = FindFiltered(read, path, filter, out var node);
        if (error == ErrorCode.NoNode && KeeperZnodes.Find(database, op, path.Span) is { } data)
        {
            writer.Write(new MultiHeader((int)op, false, 0));
            KeeperZnodes.Write(ref writer, op, data);
            return true;
        }

        // In Keeper's form, a failed part has its own type and no body. ClickHouse fails at ZooKeeper's form.
        var isErrorPart = error != ErrorCode.Ok && !read.Client.ExpectsKeeper;
        writer.Write(new MultiHeader(isErrorPart ? -1 : (int)op, false, (int)error));
        if (isErrorPart)
            writer.Write(new ErrorResponse((int)error));
        else if (error == ErrorCode.Ok)
            Count(_tree[node], path, WriteResult(ref writer, op, node, filter));
        return true;
    }

    // Returns the bytes of data or names that were read.
    private long WriteResult(ref JuteWriter writer, OpCode op, int node, ListFilter filter)
    {
        if (op == OpCode.GetData)
            writer.WriteBytes(DataOf(node));
        else if (filter != ListFilter.All)
            _filtered.Write(ref writer, node, filter);
        else if (op != OpCode.Exists)
            WriteChildren(ref writer, node);
        if (op != OpCode.GetChildren)
            writer.Write(_tree.StatOf(node));
        return op switch
        {
            OpCode.GetData => _tree.DataOf(node).Length,
            OpCode.Exists => 0,
            _ => _tree.Lengths.OfChildren(node),
        };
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
        if (error == ErrorCode.Ok && !_watchRequests.TryResume(read, ref reader, lane))
            lane.Reply(read.Client, read.Xid, Zxid, ErrorCode.Ok);
        return error;
    }

    private ErrorCode Ping(in ClientRequest read)
    {
        lane.Reply(read.Client, ReservedXid.Ping, Zxid, ErrorCode.Ok);
        return ErrorCode.Ok;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private void Count(in ZnodeRow znode, JuteBytes path, long bytes) =>
        Counted.Add(znode.Namespace, NameLengths.OfPath(znode, path.Span) + bytes + StatBytes);

    // Returns the error if the server cannot answer. Otherwise the answer must be the next frame.
    private ErrorCode? Reserve(in ClientRequest read, long size) =>
        !lane.Budget.TryAllow(size) ? TooLarge(read, size) : lane.TryReserve(size) ? null : NoRoom;

    // The error for an answer that can never fit the server's memory.
    private ErrorCode TooLarge(in ClientRequest read, long size)
    {
        OnTooLarge?.Invoke(read.Client, size);
        return ErrorCode.MarshallingError;
    }

    private JuteWriter Begin(scoped in ClientRequest read) => lane.BeginReply(read.Xid, Zxid, ErrorCode.Ok);

    private JuteBytes DataOf(int node) => _tree[node].DataLength < 0 ? default : new JuteBytes(_tree.DataOf(node));

    private void WriteChildren(ref JuteWriter writer, int node)
    {
        if (LongList(node) is { } list)
            writer.WriteRaw(list.Memory.Span);
        else
            _tree.Lists.Write(node, writer.Fixed((int)_tree.Lists.SizeOf(node)));
    }

    // Null if the list is short, or if there is no memory to keep it.
    private SharedBytes? LongList(int node)
    {
        if (!_tree.Lists.IsLong(node))
            return null;
        if (_tree.Lists.Find(node) is { } kept)
            return kept;
        var list = _tree.Lists.TryKeep(node);
        lane.OnEncoded(list?.Length ?? 0);
        return list;
    }
}

using Quoll.Core.Access;
using Quoll.Core.Tree;
using Quoll.Protocol;
using Quoll.Protocol.Jute;
using Quoll.Protocol.Records;

namespace Quoll.Core.Requests;

/// <summary>
/// Turns ClickHouse's changes into parts of a multi that Apache's server can apply: a create, deletes, or a check,
/// which changes nothing. An operation that fails adds no part, and records no change.
/// </summary>
internal sealed class ExtensionPrep(
    Database database, AccessControl access, PendingChanges pending, CreatePrep create, MultiParts parts, StepWork work)
{
    private readonly PendingSubtree _subtree = new(database.Tree, pending, work);
    private WriteContext _context;

    /// <summary>By default, a removal is no larger than a request, and so holds up the servers no longer.</summary>
    private int RoomForDeletes => (database.Options.MaxTxn / 2) - parts.Txn.Length;

    public void BeginRequest(in WriteContext context)
    {
        _context = context;
        _subtree.BeginRequest();
    }

    public ErrorCode Prepare(OpCode op, ref JuteReader reader) => op switch
    {
        OpCode.CheckNotExists => CheckNotExists(ref reader),
        OpCode.CreateIfNotExists => CreateIfNotExists(ref reader),
        OpCode.RemoveRecursive => RemoveRecursive(ref reader),
        _ => throw new InvariantViolationException($"{op} is not a change"),
    };

    /// <summary>
    /// A multi has failed after so many operations. Its answer has a result for each part, so there must be one part
    /// for each operation.
    /// </summary>
    public void OnFailedAfter(int operations)
    {
        if (parts.Count == operations)
            return;
        parts.Clear();
        while (parts.Count < operations)
            AddCheck("/"u8);
    }

    private ErrorCode CheckNotExists(ref JuteReader reader)
    {
        var request = CheckVersionRequest.Read(ref reader);
        var path = request.Path.Span;
        if (reader.Malformed)
            return ErrorCode.MarshallingError;
        if (!ZnodePath.IsValid(path))
            return ErrorCode.BadArguments;
        if (!pending.TryGet(path, out var node))
            return AddCheck(path);
        if (!Allows(path, Permissions.Read))
            return ErrorCode.NoAuth;
        return request.Version == -1 || request.Version == node.Stat.Version ? ErrorCode.NodeExists : AddCheck(path);
    }

    private ErrorCode CreateIfNotExists(ref JuteReader reader)
    {
        var start = reader;
        parts.Begin(OpCode.Create);
        var error = parts.End(create.Prepare(OpCode.CreateIfNotExists, ref reader, _context, parts.Txn));
        var path = start.ReadBytes().Span;

        // ClickHouse sends this for all ancestors of a table, including those above the subtree that it owns.
        if (error == ErrorCode.NoAuth && ZnodePath.IsValid(path) && pending.TryGet(path, out _))
            return Allows(path, Permissions.Read) ? AddCheck(path) : error;
        return error == ErrorCode.NodeExists ? AddCheck(path) : error;
    }

    private ErrorCode RemoveRecursive(ref JuteReader reader)
    {
        var request = RemoveRecursiveRequest.Read(ref reader);
        var root = request.Path.Span;
        if (reader.Malformed)
            return ErrorCode.MarshallingError;
        if (!ZnodePath.IsValid(root) || !Prep.MayBeDeleted(root))
            return ErrorCode.BadArguments;
        if (!pending.TryGet(root, out _))
            return AddCheck(root);
        if (!Allows(ZnodePath.Parent(root), Permissions.Delete) || !Allows(root, Permissions.Delete))
            return ErrorCode.NoAuth;
        if (_subtree.TryList(root.ToArray(), unchecked((uint)request.Limit), RoomForDeletes) is not { } paths)
            return ErrorCode.NotEmpty;
        if (!paths.TrueForAll(path => Allows(path, Permissions.Delete)))
            return ErrorCode.NoAuth;
        paths.ForEach(Delete);
        return AddCheck(root);
    }

    private void Delete(byte[] path)
    {
        Invariant.Holds(pending.TryGet(path, out var node) && node.ChildCount == 0);
        pending.TryGet(ZnodePath.Parent(path), out var parent);
        pending.Delete(path, _context.Zxid, ref node, ref parent);
        parts.Add(OpCode.Delete, new DeleteTxn(path));
    }

    private ErrorCode AddCheck(ReadOnlySpan<byte> path)
    {
        parts.Add(OpCode.Check, new CheckVersionTxn(path, 0));
        return ErrorCode.Ok;
    }

    private bool Allows(ReadOnlySpan<byte> path, Permissions wanted) =>
        pending.TryGet(path, out var node) && access.Allows(database.Tree.Acls[node.Acl], wanted, _context.Identities);
}

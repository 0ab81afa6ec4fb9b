using System.Globalization;
using System.Text;
using Quoll.Core.Tree;
using Quoll.Protocol;
using Quoll.Protocol.Jute;
using Quoll.Protocol.Records;

namespace Quoll.Core.Requests;

/// <summary>
/// Raises the number of a znode's next sequential child, for tests of high numbers. A multi creates a child, which sets the number, and
/// deletes it again, so that any server can apply the transaction and read it from its log.
/// </summary>
internal sealed class SequencePrep(Database database, PendingChanges pending)
{
    private readonly LaneBuffer _txn = new();

    /// <summary>
    /// Prepares the transaction; empty after an error, or if the number is already right. The bytes are valid until the next call.
    /// </summary>
    public ErrorCode Prepare(string parent, int next, in WriteContext context, out ReadOnlySpan<byte> txn)
    {
        txn = default;
        var parentPath = Encoding.UTF8.GetBytes(parent);
        if (!ZnodePath.IsValid(parentPath) || !pending.TryGet(parentPath, out var view))
            return ErrorCode.NoNode;
        if (database.Options.OwnerTypes.KindOf(view.Stat.EphemeralOwner) == OwnerKind.Session)
            return ErrorCode.NoChildrenForEphemerals;
        if (next <= view.Stat.Cversion)
            return next == view.Stat.Cversion ? ErrorCode.Ok : ErrorCode.BadVersion;
        var child = Encoding.UTF8.GetBytes(
            string.Create(CultureInfo.InvariantCulture, $"{parent.TrimEnd('/')}/sequence-{context.Zxid:x}"));
        if (pending.TryGet(child, out _))
            return ErrorCode.NodeExists;
        view.Stat = view.Stat with { Cversion = next, Pzxid = context.Zxid };
        pending.Put(parentPath, context.Zxid, view);
        Write(child, next, context);
        txn = _txn.Written;
        return ErrorCode.Ok;
    }

    private void Write(ReadOnlySpan<byte> child, int next, in WriteContext context)
    {
        _txn.Clear();
        _txn.WriteRecord(new TxnHeader(context.SessionId, context.Cxid, context.Zxid, context.Time, (int)OpCode.Multi));
        var parts = new MultiParts(_txn);
        parts.BeginList();
        var acl = database.Tree.Acls[AclTable.OpenToAll].Vector;
        parts.Add(OpCode.Create, new CreateTxn(new JuteBytes(child), default, acl, false, next));
        parts.Add(OpCode.Delete, new DeleteTxn(new JuteBytes(child)));
        if (!database.Options.DigestEnabled)
            return;
        _txn.WriteRecord(new TxnDigest(TreeDigest.Version, (long)pending.Digest));
    }
}

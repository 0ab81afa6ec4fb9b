using System.Collections;
using Quoll.Core.Access;
using Quoll.Core.Tree;
using Quoll.Protocol;
using Quoll.Protocol.Records;
using Quoll.Tools.Transactions;

namespace Quoll.Admin.Api;

/// <summary>Passes the ACLs in a snapshot and the log to one caller's <see cref="PastRights"/>.</summary>
internal sealed class LoggedAcls(AccessControl access, ProvedIdentity[] identities, string below)
{
    private const int FilterBits = 1 << 21;

    public PastRights Rights { get; } = new(below);

    /// <summary>False for the superuser, and with <c>skipACL</c>.</summary>
    public bool AreLimited { get; } =
        !access.Allows(new AclList([new AclRow(Permissions.None, "world", "anyone")]), Permissions.Read, identities);

    /// <summary>
    /// A Bloom filter of the paths that have been readable. Closing any other path hides nothing new, so
    /// <see cref="LookAhead"/> need not remember each lock of another user. A false positive only costs memory.
    /// </summary>
    private BitArray EverOpen => field ??= new BitArray(FilterBits);

    public void ReadSnapshot(string file, Func<string, StatPersisted, bool> isWanted, CancellationToken stop)
    {
        var closedKeys = new HashSet<long>();
        new SnapshotZnodes(TakeZnode, stop) { TakeAcl = TakeAcl }.Read(file);

        void TakeAcl(long key, AclRow[] acl)
        {
            if (!MayRead(acl))
                closedKeys.Add(key);
        }

        void TakeZnode(string path, long aclKey, StatPersisted stat)
        {
            if (isWanted(path, stat))
                Set(path, !closedKeys.Contains(aclKey), default);
        }
    }

    /// <summary>Takes the next change of a znode.</summary>
    public void Apply(LoggedChange change)
    {
        if (change.Kind == "delete")
            Rights.Reopen(change.Path!, change.Position);
        else if (AreLimited && change.Acl is { } acl)
            Set(change.Path!, MayRead(acl), change.Position);
    }

    /// <summary>Takes a change before <see cref="Apply"/> reaches it: a stricter ACL hides earlier changes.</summary>
    public void LookAhead(LoggedChange change)
    {
        if (change is not { Path: { } path, Acl: { } acl })
            return;
        if (MayRead(acl))
            EverOpen[BitOf(path)] = true;
        else if (EverOpen[BitOf(path)])
            Rights.HideUpTo(path, change.Position);
    }

    private static int BitOf(string path) => StringComparer.Ordinal.GetHashCode(path) & (FilterBits - 1);

    private void Set(string path, bool isOpen, LogPosition at)
    {
        EverOpen[BitOf(path)] |= isOpen;
        if (isOpen)
            Rights.Reopen(path, at.Previous);
        else
            Rights.Close(path);
    }

    private bool MayRead(AclRow[] acl) =>
        acl is [(Permissions.All, "world", "anyone")] || access.Allows(new AclList(acl), Permissions.Read, identities);
}

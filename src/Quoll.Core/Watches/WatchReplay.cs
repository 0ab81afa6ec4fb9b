using System.Buffers;
using Quoll.Core.Requests;
using Quoll.Core.Tree;
using Quoll.Protocol;
using Quoll.Protocol.Jute;
using Quoll.Protocol.Records;

namespace Quoll.Core.Watches;

/// <summary>Collects the events that the persistent watches of a client have missed between two connections.</summary>
internal sealed class WatchReplay(WatchManager watches, Client client)
{
    private const int MaxBytes = 1024 * 1024;

    private readonly ArrayBufferWriter<byte> _bytes = new();
    private int _count;

    public JuteVector<MissedEvent> Events => new(_count, _bytes.WrittenSpan);

    /// <summary>
    /// False if the server does not have all events or no room for them, or if the ACL of a watched znode may have
    /// changed after <paramref name="aclZxid"/>.
    /// </summary>
    public bool TryCollect(scoped in ResumeRequest request, Zxid aclZxid, Database database, ClientLane lane)
    {
        // Nothing records when a local session began.
        if (client.Session!.IsLocal)
            return false;
        if (database.AclChanges.MayHaveChanged(aclZxid, path => IsWatched(EventType.NodeDataChanged, path)))
            return false;
        var room = Math.Max(lane.Budget.SmallAnswer, lane.Budget.RoomBeside(lane));
        var (prefix, max) = (request.Prefix.Span.ToArray(), Math.Min(room, Math.Min(request.MaxBytes, MaxBytes)));
        database.Recent.ContinueAt(database.LastProcessed);
        var from = new Zxid(request.Zxid);
        return database.Recent.TryRead(from, request.IsWhole, client.SessionId, (zxid, type, path, acl) =>
        {
            lane.Work.Add(1);
            var isWanted = path.StartsWith(prefix) && IsWatched(type, path);
            if (isWanted && watches.Access.Allows(acl, Permissions.Read, client.Identities))
                Add(new MissedEvent(zxid.Value, (int)type, path));
            return _bytes.WrittenCount <= max;
        });
    }

    private bool IsWatched(EventType type, ReadOnlySpan<byte> path)
    {
        if (type == EventType.NodeChildrenChanged)
            return watches.Children.Contains(path, client, WatchModes.Persistent);
        var isWatched = watches.Data.Contains(path, client, WatchModes.Persistent | WatchModes.PersistentRecursive);
        while (!isWatched && path.Length > 1)
        {
            path = ZnodePath.Parent(path);
            var ancestor = path.IsEmpty ? "/"u8 : path;
            isWatched = watches.Data.HasRecursiveOfLength(ancestor.Length)
                && watches.Data.Contains(ancestor, client, WatchModes.PersistentRecursive);
        }

        return isWatched;
    }

    private void Add(scoped in MissedEvent missed)
    {
        _bytes.WriteRecord(missed);
        _count++;
    }
}

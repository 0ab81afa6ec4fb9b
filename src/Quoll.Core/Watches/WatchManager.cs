using Quoll.Core.Access;
using Quoll.Core.Clients;
using Quoll.Core.Requests;
using Quoll.Core.Tree;
using Quoll.Protocol;
using Quoll.Protocol.Jute;
using Quoll.Protocol.Records;

namespace Quoll.Core.Watches;

/// <summary>
/// The watches of all connections, in two tables: data (exists and getData) and children. A connection receives one event for a change,
/// however many of its watches match, and none if it may not read the znode. In both cases, one-shot watches are used up.
/// </summary>
internal sealed class WatchManager(PeerOptions options, Outbox outbox, ClientRegistry clients, AccessControl access)
{
    private const int SyncConnected = 3;
    private const long NoZxid = -1;
    private readonly ClientLane _lane = outbox.Clients;
    private readonly List<int> _fired = [];   // indexes of clients, because storing a reference costs more
    private long _trigger;
    private int _next;   // the first change whose watches have not fired

    public WatchTable Data { get; } = new(options.Seed, isData: true, clients.At);

    public WatchTable Children { get; } = new(options.Seed, isData: false, clients.At);

    /// <summary>Decides which znodes a client may read.</summary>
    public AccessControl Access { get; } = access;

    public int Count => Data.WatchCount + Children.WatchCount;

    /// <summary>The memory of all watches, in bytes.</summary>
    public long Size => Data.Size + Children.Size;

    /// <summary>The open connection whose watches take most memory; null if none has any.</summary>
    public Client? Largest => clients.All
        .Where(client => client is { State: ClientState.Open, WatchBytes: > 0 })
        .MaxBy(client => client.WatchBytes);

    /// <summary>Events sent, by type.</summary>
    public Summary[] Fired { get; } = [.. Enumerable.Range(0, 5).Select(_ => new Summary())];

    public void RemoveAll(Client client)
    {
        Data.RemoveAll(client);
        Children.RemoveAll(client);
    }

    /// <summary>Fires the watches on what one transaction has changed, or on as much as one step may.</summary>
    /// <param name="changes">The changes. While <see cref="ClientLane.OwesEvents"/>, they must be the same.</param>
    /// <param name="zxid">The transaction.</param>
    /// <param name="mayPause">False if all events must be sent now.</param>
    public void Trigger(ZnodeChanges changes, long zxid, bool mayPause)
    {
        if (Data.WatchCount + Children.WatchCount == 0)
        {
            _lane.OwesEvents = false;
            return;
        }

        var (work, bytes) = (_lane.Work.Visits + StepWork.Limit, _lane.Bytes.Length + (_lane.Budget.Limit / 32));
        for (_next = _lane.OwesEvents ? _next : 0; _next < changes.All.Length; _next++)
        {
            if (mayPause && (_lane.Work.Visits > work || _lane.Bytes.Length > bytes))
                break;
            var (type, place, acl) = changes.All[_next];
            var path = changes.PathAt(place);
            _trigger++;
            if (Data.WatchCount > 0 && type != EventType.NodeChildrenChanged)
            {
                CollectData(path);
                Send(type, path, zxid, acl);
            }

            // A deletion fires both kinds of watches, but a client that has both receives one event.
            if (Children.WatchCount > 0 && type is EventType.NodeChildrenChanged or EventType.NodeDeleted)
            {
                path = path.IsEmpty ? "/"u8 : path;
                Children.Fire(path, _fired);
                Send(type, path, zxid, acl);
            }
        }

        _lane.OwesEvents = _next < changes.All.Length;
    }

    /// <summary>Sends an event that a client missed while it was disconnected. Such events have no zxid.</summary>
    public void SendMissed(Client client, EventType type, JuteBytes path) =>
        _lane.Send(client, WriteEvent(type, path.AsEchoed().Span, NoZxid));

    private void CollectData(ReadOnlySpan<byte> path)
    {
        Data.Fire(path, _fired);
        if (Data.RecursiveCount == 0)
            return;
        while (path.Length > 1)
        {
            path = ZnodePath.Parent(path);
            var ancestor = path.IsEmpty ? "/"u8 : path;
            if (Data.HasRecursiveOfLength(ancestor.Length))
                Data.FireRecursive(ancestor, _fired);
        }
    }

    private void Send(EventType type, ReadOnlySpan<byte> path, long zxid, AclList acl)
    {
        var sent = 0;
        var frame = -1;
        var isOpen = _fired.Count > 0 && Access.Allows(acl, Permissions.Read, []);
        foreach (var index in _fired)
        {
            var client = clients.At(index);
            if (client.LastTrigger == _trigger)
                continue;
            client.LastTrigger = _trigger;
            sent++;
            if (!isOpen && !Access.Allows(acl, Permissions.Read, client.Identities))
                continue;

            // All clients receive the same bytes.
            if (frame < 0)
                frame = WriteEvent(type, path, zxid);
            _lane.SendEvent(client, frame);
        }

        if (sent > 0)
            Fired[(int)type].Add(sent);
        _lane.Work.AddEvents(_fired.Count);
        _fired.Clear();
    }

    private int WriteEvent(EventType type, ReadOnlySpan<byte> path, long zxid)
    {
        var writer = _lane.BeginReply(ReservedXid.Notification, zxid, ErrorCode.Ok);
        writer.Write(new WatcherEvent((int)type, SyncConnected, path));
        return _lane.EndFrame(ref writer);
    }
}

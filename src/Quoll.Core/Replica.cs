using Quoll.Core.Access;
using Quoll.Core.Clients;
using Quoll.Core.Connections;
using Quoll.Core.Forwarding;
using Quoll.Core.Quorum;
using Quoll.Core.Requests;
using Quoll.Core.Sessions;
using Quoll.Core.Tree;
using Quoll.Core.Zab;
using Quoll.Protocol;

namespace Quoll.Core;

/// <summary>
/// This server's copy of the ensemble's data, and the clients that it serves: the database, its snapshots and, while the server leads or
/// learns, the route of requests.
/// </summary>
internal sealed class Replica
{
    // The shortest time (ms) without a leader after which the server serves reads: an election may take as long.
    private const int LeastTimeAlone = 2000;
    private readonly PeerOptions _options;
    private readonly ClientContext _context;
    private readonly Prng _prng;
    private ContainerReaper? _reaper;
    private int _strayWrites;
    private Zxid? _purge;   // requested, but not possible yet
    private Instant _lastAdvance;
    private Instant? _aloneSince;
    private Instant _earlierLeasesEnd;
    private int _leaseOfLastTerm;
    private EnsembleConfig? _members;

    public Replica(PeerOptions options, RecoveredState recovered, Outbox outbox, Instant now, long wallClock)
    {
        _options = options;
        _prng = new Prng(options.Seed);
        var ids = new SessionIds(options.ServerId, wallClock);
        Limiter = new RateLimiter(options, outbox.Notices);
        _context = new ClientContext(new ClientRegistry(), ids, outbox, HandOver, Limiter);
        _lastAdvance = now;
        Now = now;
        WallClock = wallClock;
        Database = recovered.Database;
        History = recovered.History;
        NewestSnapshot = recovered.Snapshot;
        Snapshots = new SnapshotWriter(Database, outbox.Disk, _prng, recovered.Replayed);
        if (options.Ensemble is { } members)
            NotifyMembers(members);
    }

    public Database Database { get; private set; }

    public History History { get; }

    public SnapshotWriter Snapshots { get; private set; }

    /// <summary>A learner is being sent history from disk: nothing may be purged.</summary>
    public bool HistoryIsNeeded { get; set; }

    /// <summary>The newest snapshot on disk.</summary>
    public Zxid? NewestSnapshot { get; set; }

    public ClientRegistry Clients => _context.Clients;

    public RateLimiter Limiter { get; }

    /// <summary>
    /// One entry for each reader thread. Each step first collects the watches and session activity that these threads
    /// recorded.
    /// </summary>
    public List<SharedReads> Shared { get; } = [];

    /// <summary>Null while there is no leader.</summary>
    public ClientService? Service { get; private set; }

    /// <summary>Orders changes while this server leads; null while it does not.</summary>
    public LeaderRoute? Leading { get; private set; }

    /// <summary>True while clients are served.</summary>
    public bool Serves { get; private set; }

    /// <summary>The clock of sessions. It stops while this process is stopped, or has a role but no lease.</summary>
    public Instant Now { get; private set; }

    /// <summary>Milliseconds since 1970, for timestamps and for the age of znodes.</summary>
    public long WallClock { get; private set; }

    /// <summary>False while the disk is full.</summary>
    public bool DiskHasFreeSpace { get; private set; } = true;

    /// <summary>The server stops, and reads no more requests.</summary>
    public bool IsStopping { get; set; }

    /// <summary>False during a stop, and while the leader hands over.</summary>
    public bool ReadsRequests => !IsStopping && Leading?.Leader.Handover is null;

    /// <summary>True if a request that the server has read can still be answered.</summary>
    public bool HasUnanswered => (Serves || IsHolding) && Service!.HasUnanswered;

    /// <inheritdoc cref="QuorumPeer.HasMore"/>
    public bool HasMore => Service is { } service && (service.HasMore || (Serves && service.IsNextExpiryBatchDue));

    /// <summary>True while connections wait for the end of an election.</summary>
    public bool IsHolding => Service is { Hold.IsHolding: true };

    private bool AuditHasCapacity { get; set; } = true;

    private Outbox Outbox => _context.Outbox;

    /// <summary>Serves clients as the leader. Every session gets its full timeout after the last leader's lease.</summary>
    /// <param name="leader">The role.</param>
    /// <param name="aloneAfter">If a member runs without other voters: the last transaction before that run.</param>
    public void Lead(Leader leader, Zxid? aloneAfter)
    {
        OnTermBegins(leader.Term);
        var sessions = new ExpiringSessions(_options.TickTime)
        {
            EarliestStart = _earlierLeasesEnd,
            KeepsPromises = leader.Lease is not null,
        };
        var route = new LeaderRoute(Database, leader, new AccessControl(_options), Outbox)
        {
            OnSynced = (after, client) => Service!.Pipeline.OnSync(after, client),
            Moves = new SessionMoves(this, leader),
            LoneRun = aloneAfter is { } after ? new LoneRunMark(this, after) : null,
        };
        GiveUpHoldUnlessSafe(leader.Term);
        Begin(leader.Proposals, route, sessions);
        foreach (var (id, timeout) in Database.Sessions)
        {
            var session = sessions.Find(id) ?? sessions.Add(id, timeout, Now);
            session.LongestTimeout = Math.Max(timeout, session.Timeout);
            sessions.TouchWithLongestTimeout(session, Now);
        }

        // An Apache snapshot may have ephemerals without their session. They are removed after the shortest timeout.
        foreach (var id in Database.Tree.Owned.Sessions.Where(id => sessions.Find(id) is null && id >> 56 != -1).ToList())
            sessions.Add(id, _options.MinSessionTimeout, Now);
        _reaper = new ContainerReaper(Database, route);
        Serves = true;
        Leading = route;
        Database.OnServing();
        Database.Features = leader.IsAlone ? MemberFeatures.Of(_options, null) : leader.Term.Features;
        Service!.Hold.OnServing(leader.Term);
    }

    /// <summary>Applies the commits of another server; clients are served after <see cref="Serve"/>.</summary>
    public void Learn(Proposals proposals, IChangeRoute route) => Begin(proposals, route, new TouchedSessions(_options.TickTime));

    /// <summary>Serves clients as a learner.</summary>
    public void Serve(Term term)
    {
        OnTermBegins(term);
        GiveUpHoldUnlessSafe(term);
        if (Service is { Hold.State: HoldState.Ended, Pipeline: var ended })
            Learn(ended.Proposals, ended.Route!);
        Serves = true;
        Database.OnServing();
        Database.Features = term.Features;
        Service!.Hold.OnServing(term);
    }

    /// <summary>There is no leader. After a while, clients that allow it are served reads, if the options permit that.</summary>
    public void OnLeaderLost() => _aloneSince = Now;

    /// <summary>A leader was elected: this server or another one.</summary>
    public void EndBeingAlone()
    {
        _aloneSince = null;
        if (Serves)
            StopServing(keepsConnections: false);
    }

    /// <summary>Holds or closes the connections of clients. Logged transactions can still be applied.</summary>
    public void OnRoleEnded() => StopServing(_options.KeepsConnections);

    /// <summary>Closes all connections of clients in order, because the server stops.</summary>
    public void DismissClients()
    {
        Service?.Dismissals.CloseAll();
        DisconnectAll();
    }

    /// <inheritdoc cref="QuorumPeer.HandOver"/>
    public string? HandOver(long server) =>
        Leading is { } route ? route.Leader.HandOverTo(server) : "this server does not lead";

    /// <inheritdoc cref="QuorumPeer.Accepts"/>
    public bool Accepts(Client client) =>
        !RateLimiter.Delays(client, _lastAdvance) && ReadsRequests && (Serves ? IsServed(client) : !IsHolding);

    /// <inheritdoc cref="QuorumPeer.ChangeOptions"/>
    public int ChangeOptions(PeerOptions next)
    {
        if (next.RateLimit != _options.RateLimit)
            Limiter.Reset(Clients.All);
        _options.CopyReloadable(next);
        var access = new AccessControl(_options);
        var revoked = Clients.All
            .Where(client => client.State != ClientState.Closed && access.AreRevoked(client.Identities))
            .ToList();
        foreach (var client in revoked)
        {
            Outbox.Clients.Discard(client);
            Disconnect(client);
        }

        return revoked.Count;
    }

    /// <summary>
    /// The time (ms) that a slow server may need to close the largest session. All other transactions are no larger
    /// than a request.
    /// </summary>
    public long LongestStep()
    {
        const int DeletesInMillisecond = 100;
        var owned = Database.Tree.Owned;
        var mayMatter = owned.EphemeralCount / DeletesInMillisecond > _options.LeaderTimeout;
        return mayMatter ? owned.MostOfOneSession / DeletesInMillisecond : 0;
    }

    /// <summary>Replaces the state by one that was read from disk or sent by a leader.</summary>
    public void Replace(RecoveredState state)
    {
        GiveUpHold(Fallback.HistoryReplaced);
        Database = state.Database;
        Shared.ForEach(reads => reads.Forget());
        NewestSnapshot = state.Snapshot ?? NewestSnapshot;
        Service = null;
        _strayWrites += Snapshots.Unwritten;
        Snapshots = new SnapshotWriter(Database, Outbox.Disk, _prng, state.Replayed);
        if (_members is { } members)
            NotifyMembers(members);
    }

    /// <summary>Frees the tree before another one is loaded, so that memory never holds both.</summary>
    public void Release() => Replace(new RecoveredState(_options));

    public void ApplyCommitted()
    {
        if (Service is { } service)
        {
            service.Pipeline.CountsAppliedWork = Serves;
            service.ApplyCommitted();
            Snapshots.OnLogged(service.Pipeline.Applier.TakeApplied());
        }

        BeginDueSnapshot();
    }

    /// <inheritdoc cref="QuorumPeer.Purge"/>
    public void Purge(Zxid oldestKept)
    {
        // Between two roles, the history on disk may be about to be truncated or replaced.
        if (!Serves || HistoryIsNeeded)
        {
            _purge = oldestKept;
            return;
        }

        _purge = null;
        History.ForgetUpTo(oldestKept);
        Outbox.Disk.Add(DiskEffectKind.Purge, oldestKept);
    }

    public void Advance(Instant now, long wallClock)
    {
        var passed = now - _lastAdvance;
        _lastAdvance = now;

        // While this process was stopped, it could not receive what clients sent: that time does not count.
        if (passed > _options.TickTime)
        {
            Outbox.Notices.Add(new Notice(NoticeKind.TimePassedUnseen, 0, passed));
            passed = 0;
        }

        // Nor does the time without a lease, in which this server refuses to read what clients send.
        if (!Serves || Service!.Hold.HasLease(now))
            Now += passed;
        Limiter.Advance(now);
        WallClock = Outbox.Peers.Stats.WallClock = wallClock;
        if (_options.ServesReadOnly && _aloneSince is { } since && Now - since >= Math.Max(LeastTimeAlone, _options.TickTime))
            ServeReadOnly();
        if (Service is not { } service)
            return;
        service.Pipeline.Now = Now;
        service.Pipeline.WallClock = wallClock;
        service.Sessions.Shared.RealTime = now;
        foreach (var reads in Shared)
            service.Settle(reads);
        if (Serves || IsHolding)
            service.LimitHold();
        ApplyCommitted();

        // A role that has ended must not propose anything, although its sessions are still in memory.
        if (!Serves)
            return;
        service.CheckGrantedLeases();
        service.ExpireSessions();
        Leading?.LoneRun?.ProposeIfDue();
        if (DiskHasFreeSpace)
            _reaper?.Advance(Now, wallClock);
        if (_purge is { } oldestKept)
            Purge(oldestKept);
    }

    /// <summary>The disk has written bytes of a snapshot.</summary>
    public void OnSnapshotWritten()
    {
        if (_strayWrites > 0)
            _strayWrites--;
        else
            Snapshots.OnWritten();
    }

    public void OnFrame(Client client, ReadOnlySpan<byte> frame)
    {
        if (Serves && !IsHolding)
            Service!.OnFrame(client, frame);
        else
            Disconnect(client);
    }

    public void OnDiskRoom(bool hasRoom)
    {
        if (DiskHasFreeSpace != hasRoom)
            Outbox.Notices.Add(new Notice(hasRoom ? NoticeKind.DiskHasRoom : NoticeKind.DiskFull, 0, 0));
        DiskHasFreeSpace = hasRoom;
        if (Service is { } service)
            service.Pipeline.DiskHasFreeSpace = hasRoom;
    }

    public void OnAuditCapacity(bool hasRoom)
    {
        AuditHasCapacity = hasRoom;
        Service?.AuditHasCapacity = hasRoom;
    }

    public Client OnConnected(string address, object? host, string? subject = null)
    {
        var client = Clients.Add(address, host, WallClock);
        if (subject is not null)
            client.Identities = new AccessControl(_options).WithCertificate(subject, client.Identities);
        Leading?.LoneRun?.ProposeIfDue();
        return client;
    }

    public void OnClosed(Client client)
    {
        if (client.State != ClientState.Closed)
        {
            Outbox.Clients.Stats.Dropped += client.Session is { Closing: false } ? 1 : 0;
            Detach(client);
        }

        Service?.Replaced.Remove(client);
        Outbox.Clients.Withheld?.Remove(client);
        Clients.Remove(client);
    }

    // The last leader's lease began before this term. It is longer than the new one while leaderTimeout is lowered.
    private void OnTermBegins(Term term)
    {
        var lease = term.Lease?.Duration ?? 0;
        var end = Now + Math.Max(lease, _leaseOfLastTerm);
        (_earlierLeasesEnd, _leaseOfLastTerm) = (end < _earlierLeasesEnd ? _earlierLeasesEnd : end, lease);
    }

    private bool IsServed(Client client) =>
        Service!.Accepts(client) && (client.State != ClientState.Connected || Leading?.LoneRun?.IsAwaited != true);

    private void ServeReadOnly()
    {
        _aloneSince = null;
        GiveUpHold(Fallback.Timeout);
        Database.Features = null;
        Begin(new Proposals(History.Last), null, new TouchedSessions(_options.TickTime));
        Serves = true;
        Outbox.Notices.Add(new Notice(NoticeKind.ServingReads, _options.ServerId, 0, $"as of {Database.LastProcessed}"));
    }

    /// <summary>
    /// Writes the ensemble configuration to <c>/zookeeper/config</c>, for a list that no transaction has written there.
    /// </summary>
    public void NotifyMembers(EnsembleConfig members)
    {
        _members = members;
        var text = System.Text.Encoding.UTF8.GetBytes(members.ToString());
        if (IsHolding && !Database.Tree.DataOf(Database.Tree.Find(Database.ConfigPath)).SequenceEqual(text))
            GiveUpHold(Fallback.ConfigChanged);
        Database.SetConfig(text, members.Version, WallClock);
    }

    private void StopServing(bool keepsConnections)
    {
        // A service that has never served has no connections to keep.
        Service?.Hold.OnRoleEnded(keepsConnections && Serves, _lastAdvance);
        Serves = false;
        Leading = null;
        _reaper = null;
        if (!IsHolding)
            DisconnectAll();
    }

    private void GiveUpHoldUnlessSafe(Term next)
    {
        if (IsHolding && Service!.Hold.ObjectionTo(next) is { } objection)
            GiveUpHold(objection);
    }

    private void GiveUpHold(Fallback why)
    {
        if (IsHolding)
            Service!.Hold.GiveUp(why);
    }

    private void DisconnectAll()
    {
        foreach (var client in Clients.All)
            Disconnect(client);
    }

    private void Begin(Proposals proposals, IChangeRoute? route, SessionTracker sessions)
    {
        sessions.RealTime = _lastAdvance;
        if (IsHolding)
        {
            Service!.ContinueWith(proposals, route!, sessions);
            return;
        }

        Service = new ClientService(Database, proposals, route, sessions, _context);
        Service.AuditHasCapacity = AuditHasCapacity;
        Service.Pipeline.Now = Now;
        Service.Pipeline.WallClock = WallClock;
        Service.Pipeline.DiskHasFreeSpace = DiskHasFreeSpace;
    }

    private void BeginDueSnapshot()
    {
        // Not while a tree is still being received: the files beside its snapshot would be of another history.
        if (Serves && Snapshots.Due && !Snapshots.Running && _strayWrites == 0)
            Snapshots.Begin();
    }

    private void Disconnect(Client client)
    {
        if (client.State == ClientState.Closed)
            return;
        Detach(client);
        Outbox.Clients.Close(client);
    }

    private void Detach(Client client)
    {
        if (Service is { } service)
            service.Detach(client);
        else
            client.State = ClientState.Closed;
    }
}

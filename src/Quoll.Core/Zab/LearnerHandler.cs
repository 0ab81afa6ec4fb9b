using Quoll.Protocol;
using Quoll.Protocol.Jute;
using Quoll.Protocol.Records;

namespace Quoll.Core.Zab;

internal enum HandlerState
{
    /// <summary>The learner has not sent its id.</summary>
    Unknown,

    /// <summary>The learner waits for the epoch.</summary>
    Introduced,

    /// <summary>The leader has sent the epoch, and the learner has not promised it.</summary>
    Asked,

    /// <summary>The learner has promised the epoch, and waits for the history that it lacks.</summary>
    Promised,

    /// <summary>The learner waits for a snapshot that the leader has not written yet.</summary>
    AwaitingSnapshot,

    /// <summary>The leader has sent the history that the learner lacks, and NEWLEADER.</summary>
    Syncing,

    /// <summary>The learner has the leader's history on disk.</summary>
    Synced,

    /// <summary>The learner serves clients, and the leader sends it every transaction.</summary>
    Active,
}

/// <summary>A leader's record of one learner.</summary>
internal sealed class LearnerHandler(Link link)
{
    private long[] _unreached = [];
    private Zxid _expected;
    private Instant _expectedUntil;
    private (Zxid Zxid, Instant Sent)? _timed;

    public Link Link { get; } = link;

    public HandlerState State { get; private set; }

    public long Server { get; private set; }

    public bool IsObserver { get; private set; }

    /// <summary>True if the learner truncates its log exactly at the requested transaction, as Quoll servers do.</summary>
    public bool TruncatesExactly { get; private set; }

    /// <summary>True if the learner has found a digest mismatch, and requests a snapshot.</summary>
    public bool WantsSnapshot { get; private set; }

    /// <summary>None unless both this learner and its master have ClickHouse's extensions.</summary>
    public KeeperFeatures Features { get; private set; }

    public bool HasExtensions => Features != KeeperFeatures.None;

    /// <summary>The values of <c>inheritAcls</c> that the learner has not confirmed; null if it wants none.</summary>
    public long? UnconfirmedInheritance { get; set; }

    /// <summary>The last transaction that the learner had when it connected.</summary>
    public Zxid LastZxid { get; private set; }

    /// <summary>
    /// True if the learner's promise of the epoch counts: it was made to this leader, by a server that knows its own history.
    /// </summary>
    public bool HasPromised { get; private set; }

    /// <summary>The leader has sent all transactions up to this one, and their commits.</summary>
    public Zxid Sent { get; private set; }

    /// <summary>The learner has all transactions up to this one on disk.</summary>
    public Zxid Acked { get; private set; }

    public Instant ActiveSince { get; private set; }

    /// <summary>
    /// True for a Quoll server that serves clients under a lease. It follows a leader that this one names.
    /// </summary>
    public bool TakesSuccessor => State == HandlerState.Active && Lease is not null;

    /// <summary>The pings on the first connection.</summary>
    public PingLog Pings { get; } = new();

    /// <inheritdoc cref="LeaderInfo.LeaseOffer"/>
    public long LeaseOffer { get; private set; }

    /// <summary>Null unless the learner has opened a second connection. Otherwise leases use the first.</summary>
    public LeaseChannel? LeaseChannel { get; private set; }

    public LearnerBacklog Backlog { get; } = new();

    /// <summary>False if the learner has reported that its disk is full.</summary>
    public bool DiskHasFreeSpace { get; private set; } = true;

    /// <summary>Null for a learner that has not answered as one with a lease, such as Apache's.</summary>
    public GrantedLease? Lease { get; private set; }

    public Instant Deadline { get; private set; }

    /// <summary>The version of the ensemble configuration that it was sent with the epoch.</summary>
    public long ConfigVersion { get; private set; }

    /// <summary>
    /// True if it has not acknowledged in time what it was sent: it still reads and answers pings, but its disk hangs. Must be called
    /// regularly.
    /// </summary>
    /// <param name="last">The last transaction that it should acknowledge.</param>
    /// <param name="now">The time.</param>
    /// <param name="timeout">The longest time for an acknowledgement, in milliseconds.</param>
    public bool IsTooSlow(Zxid last, Instant now, int timeout)
    {
        if (State != HandlerState.Active || IsObserver)
            return false;
        if (Acked < _expected)
            return now >= _expectedUntil;
        (_expected, _expectedUntil) = (last, now + timeout);
        return false;
    }

    /// <summary>Extends the time for its acknowledgement, for example while it is still sent the history.</summary>
    public void ExpectAckUntil(Instant until) => _expectedUntil = until;

    /// <summary>Its ACKs wait behind the requests that it forwards. Allows for their time at 1 Mbit/s.</summary>
    public void OnForwarded(int bytes, Instant latest)
    {
        const int BytesInMillisecond = 125;
        _expectedUntil += Math.Min(bytes / BytesInMillisecond, latest - _expectedUntil);
    }

    /// <summary>The learner was sent a proposal. If no other one is being timed, this one is.</summary>
    public void OnProposed(Zxid zxid, Instant now) => _timed ??= (zxid, now);

    /// <summary>True if the learner has not acknowledged a proposal that it was sent before this time.</summary>
    public bool LagsSince(Instant time) => _timed?.Sent < time;

    /// <summary>The time (ms) in which the learner has acknowledged the proposal that is being timed; null if it has not yet.</summary>
    public long? TakeTimeToAck(Instant now)
    {
        if (_timed is not { } timed || Acked < timed.Zxid)
            return null;
        _timed = null;
        return now - timed.Sent;
    }

    /// <summary>Reads the learner's first packet; returns what is wrong with it, or null.</summary>
    public string? Introduce(scoped in QuorumPacket packet, Ensemble ensemble)
    {
        var reader = new JuteReader(packet.Data.Span);
        var info = LearnerInfo.Read(ref reader);
        if (reader.Malformed || info.ProtocolVersion < Ensemble.ProtocolVersion)
            return "its first packet can't be read, or that server runs a ZooKeeper older than 3.4";
        if (Introduction.FaultIn(info, new Zxid(packet.Zxid).Epoch, ensemble.Self) is { } fault)
            return fault;
        // A version with counter 0 is that of a list from a file, to which a leader has given its epoch as the version. This server may
        // have the same list without it.
        if (info.ConfigVersion > ensemble.Members.NewestVersion && new Zxid(info.ConfigVersion).Counter != 0)
            return $"it has version {info.ConfigVersion:x} of the configuration, which is newer than this server's "
                + $"version {ensemble.Members.NewestVersion:x}";
        if (!ensemble.Config.Members.ContainsKey(info.ServerId))
            ensemble.Notice(NoticeKind.LearnerNotListed, info.ServerId, $"{Link.Host}");
        TruncatesExactly = reader.Rest.SequenceEqual(Ensemble.QuollMark);
        OnIntroduced(info.ServerId, (PacketType)packet.Type == PacketType.ObserverInfo);
        return null;
    }

    public void OnIntroduced(long server, bool isObserver)
    {
        Enter(HandlerState.Introduced);
        (Server, IsObserver) = (server, isObserver);
    }

    public void OnAsked(long leaseOffer)
    {
        Enter(HandlerState.Asked);
        LeaseOffer = leaseOffer;
    }

    public void OnPromised(Zxid last, bool wantsSnapshot, bool counts)
    {
        Enter(HandlerState.Promised);
        (LastZxid, WantsSnapshot, HasPromised) = (last, wantsSnapshot, counts);
    }

    public void AwaitSnapshot() => Enter(HandlerState.AwaitingSnapshot);

    /// <summary>The learner has, or was sent, the history up to here. The rest follows from the log.</summary>
    public void BeginSync(Zxid from, long configVersion)
    {
        Enter(HandlerState.Syncing);
        (Sent, ConfigVersion) = (from, configVersion);
    }

    public void OnLogSent(Zxid upTo) => Sent = upTo;

    public void OnSynced() => Enter(HandlerState.Synced);

    public void Activate(Instant now)
    {
        Enter(HandlerState.Active);
        (Acked, ActiveSince) = (Sent, now);
    }

    public void OnAcked(Zxid zxid)
    {
        Invariant.Holds(State == HandlerState.Active && zxid > Acked);
        Acked = zxid;
        Backlog.RemoveReceived(zxid, Pings);
    }

    public void RestartTimeout(Instant now, Ensemble ensemble) =>
        Deadline = now + (State == HandlerState.Active ? ensemble.SyncTime : ensemble.InitTime);

    public void OnFeatures(KeeperFeatures features) => Features = features;

    public bool OnDiskSpace(ReadOnlySpan<byte> data)
    {
        DiskHasFreeSpace = data is [1];
        return data.Length == 1;
    }

    public bool OnUnreached(ReadOnlySpan<byte> data)
    {
        if (UnreachedVoters.Read(data) is not { } servers)
            return false;
        _unreached = servers;
        return true;
    }

    /// <summary>False if either follower has reported that it has no connection with the other.</summary>
    public bool Reaches(LearnerHandler other) =>
        !_unreached.Contains(other.Server) && !other._unreached.Contains(Server);

    /// <summary>The learner answers as one that takes leases.</summary>
    public GrantedLease LeaseUnder(Lease ofMaster) => Lease ??= new GrantedLease(ofMaster);

    /// <summary>Takes the learner's second connection. False if it was not offered this number, or has one.</summary>
    public bool TryAttach(Link leaseLink, long offer)
    {
        if (offer == 0 || offer != LeaseOffer || LeaseChannel is not null)
            return false;
        LeaseChannel = new LeaseChannel(leaseLink, new PingLog());
        return true;
    }

    /// <summary>True if it has answered, on either connection, a ping that was sent at this time or later.</summary>
    public bool HasAnsweredSince(Instant sent) =>
        Pings.AnsweredUpTo >= sent || LeaseChannel?.Pings.AnsweredUpTo >= sent;

    /// <summary>Closes both connections.</summary>
    public void Close(PeerLane peers)
    {
        peers.Close(Link);
        if (LeaseChannel is { } channel)
            peers.Close(channel.Link);
    }

    /// <summary>The log entry for closing its connection.</summary>
    public Notice Refused(string why) => State == HandlerState.Unknown
        ? new Notice(NoticeKind.StrangerRefused, 0, 0, $"{Link.Host}: {why}")
        : new Notice(NoticeKind.LearnerRefused, Server, 0, why);

    public bool IsQuoll => TruncatesExactly || Lease is not null;

    public bool IsLive => State is HandlerState.Synced or HandlerState.Active;

    private void Enter(HandlerState next)
    {
        Invariant.Holds(next == State + 1 || (State, next) is (HandlerState.Promised, HandlerState.Syncing));
        State = next;
    }
}

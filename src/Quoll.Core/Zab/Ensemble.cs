using System.Buffers.Binary;
using System.Text;
using Quoll.Core.Quorum;
using Quoll.Protocol;
using Quoll.Protocol.Jute;
using Quoll.Protocol.Records;

namespace Quoll.Core.Zab;

/// <summary>The state that leader and learner share. Durations are in milliseconds.</summary>
internal sealed record Ensemble(
    long Self, Membership Members, Epochs Epochs, History History, PeerLane Peers, DiskLane Disk, List<Notice> Notices)
{
    private const int TypeOffset = 28;

    private long _leaseOffers;

    /// <summary>The only protocol version there is (<c>0x10000</c>).</summary>
    public const int ProtocolVersion = 0x10000;

    /// <summary>
    /// Marks a Quoll server, at the end of a packet's data, where Apache's servers ignore it. In FOLLOWERINFO: the learner truncates its
    /// log exactly. In LEADERINFO: the leader can be asked for a snapshot. In ACKEPOCH: the learner asks for one.
    /// </summary>
    public static ReadOnlySpan<byte> QuollMark => "QUOL"u8;

    public required int TickTime { get; init; }

    /// <summary>The longest time in which a learner may join, and a leader may find its quorum (<c>initLimit</c> ticks).</summary>
    public required int InitTime { get; init; }

    /// <summary>The longest time for which leader and learner may receive nothing from each other (<c>syncLimit</c> ticks).</summary>
    public required int SyncTime { get; init; }

    /// <summary>
    /// The silence (ms) after which a follower asks the others whether they receive anything from the leader; 0 for never.
    /// </summary>
    public int LeaderTimeout { get; init; }

    /// <summary>The length of the leases under this server as leader; 0 for none.</summary>
    public int LeaseTime => (int)Math.Min(2L * LeaderTimeout, int.MaxValue);

    /// <summary>As the leader, this server logs each resumption of a session.</summary>
    public bool LogsMoves { get; init; }

    /// <summary>Null if this server has ClickHouse's extensions off.</summary>
    public MemberFeatures? Features { get; init; }

    /// <summary>Servers can take a leader that another one names. That needs leases, and the fast election.</summary>
    public bool CanHandOver { get; init; }

    /// <summary>Returns the time (ms) for which one transaction on the present tree may keep a leader silent.</summary>
    public Func<long> LongestStep { get; init; } = () => 0;

    public LeaderPreference Preference { get; init; } = new([], 0);

    /// <inheritdoc cref="MemoryLimits.Learners"/>
    public Func<long> BacklogLimit { get; init; } = () => long.MaxValue;

    /// <summary>While more bytes than this are not applied, the server waits for its own disk.</summary>
    public Func<long> UnappliedLimit { get; init; } = () => long.MaxValue;

    /// <inheritdoc cref="PeerOptions.InheritAcls"/>
    public Func<AclInheritance?> InheritAcls { get; init; } = () => null;

    /// <summary>False while this server's disk is full.</summary>
    public bool DiskHasFreeSpace { get; set; } = true;

    /// <summary>False while a new epoch cannot be saved, although the log may still have preallocated space.</summary>
    public bool HasRoomForFiles { get; set; } = true;

    /// <summary>False while the disk of the log or of the data directory is full.</summary>
    public bool CanBeginEpoch => DiskHasFreeSpace && HasRoomForFiles;

    /// <summary>
    /// The newest term that this process has begun as a leader, or has served in; null before the first.
    /// </summary>
    public Term? LastTerm { get; private set; }

    /// <summary>The elected servers that this one has given up since it last served.</summary>
    public int SilentLeaders { get; set; }

    public LeaderPauses Pauses { get; } = new();

    /// <summary>The servers that are connected for elections. Each change replaces the array.</summary>
    public long[] ElectionPeers { get; private set; } = [];

    /// <summary>The interval (ms) of a leader's pings.</summary>
    public int PingInterval => LeaderTimeout > 0 ? Math.Min(LeaderTimeout / 5, TickTime / 2) : TickTime / 2;

    /// <summary>
    /// The time for which this process has run. It receives nothing while it stands still, so that time says nothing about others.
    /// </summary>
    public Instant Awake { get; private set; }

    /// <summary>
    /// True if this server can truncate its log exactly. Below its oldest snapshot it cannot, and needs a snapshot.
    /// </summary>
    public bool TruncatesExactly { get; set; } = true;

    /// <summary>The newest epoch that another server is known to have promised. That server follows no leader of an older epoch.</summary>
    public long NewestPromise { get; set; }

    public Eligibility Eligibility { get; init; } = new(isLost: false);

    public required HistoryKeeper Keeper { get; init; }

    /// <summary>Null if learners get the log whenever it reaches back far enough.</summary>
    public SnapshotChoice? SnapshotChoice { get; init; }

    public DigestRepair Digests { get; } = new();

    /// <summary>True if a person may have given this server other voters than its last leader had.</summary>
    public bool HasEditedVoters =>
        Keeper.Voters is { } last && (Members.IsOverruled || (Config.IsFromFile && last != Config.VotersText));

    /// <summary>True if this server has never had a leader, or knows of none with its voters.</summary>
    public bool IsNewcomer => Epochs.Current == 0 || (Config.IsFromFile && Keeper.Voters != Config.VotersText);

    /// <summary>The last transaction that this server can answer for; -1 if it does not know.</summary>
    public Zxid KnownLast => Eligibility.IsLost ? Zxids.Unknown : History.Last;

    /// <summary>The newest epoch whose history this server can answer for.</summary>
    public long KnownEpoch => Eligibility.IsLost ? 0 : Keeper.Floor?.LoweredEpoch ?? Epochs.Current;

    /// <summary>The current ensemble configuration.</summary>
    public EnsembleConfig Config => Members.Current;

    public bool Votes => Members.Votes;

    /// <summary>True if this server takes part in elections.</summary>
    public bool VoteCounts => Votes && Eligibility.MayVote;

    /// <summary>Time has passed. The host reports that often, and a long step means that the process stood still.</summary>
    public void Pass(long milliseconds) =>
        Awake += Math.Min(milliseconds, LeaderTimeout > 0 ? LeaderTimeout / 4 : TickTime / 2);

    /// <summary>A quorum has promised this server's epoch, which it saves as its current one next.</summary>
    public void OnLeadingEpoch()
    {
        if (Members.IsOnlyVoter && HasEditedVoters)
            Notice(NoticeKind.RunsAlone, Self, "");
        Members.OnEpochBegins();
        Keeper.Voters = (Members.Next ?? Config).VotersText;
        Invariant.Holds(Keeper.Floor is null or { LoweredEpoch: not null });
        GiveUpMissingWrites("no voter that can lead has them");
        Eligibility.OnHistoryComplete();
        if (Members.IsOnlyVoter)
            Keeper.OnAlone(new LoneRun(History.Last, Epochs.Current));
        else
            Keeper.OnAmongOthers();
    }

    /// <summary>
    /// The term of this server as the leader of an epoch that a quorum has promised. No leader has served after its
    /// current epoch: a server of that quorum would have a newer one.
    /// </summary>
    public Term BeginTerm(long epoch, Lease? lease)
    {
        var known = LastTerm is { } last && last.Epoch == Epochs.Current ? last.MovesLoggedSince : null;
        var since = HasEditedVoters ? epoch : known ?? Epochs.Current + 1;
        return (LastTerm = new Term(epoch, lease, LogsMoves ? since : null) { Features = Features }).Value;
    }

    /// <inheritdoc cref="LeaderInfo.LeaseOffer"/>
    public long NextLeaseOffer() => ++_leaseOffers;

    public void OnReachable(long server, bool reachable) =>
        ElectionPeers = [.. reachable ? ElectionPeers.Union([server]) : ElectionPeers.Except([server])];

    public void OnServing(Term term) => (LastTerm, SilentLeaders) = (term, 0);

    /// <summary>Ends the floor if the history has the missing writes again. The disk must have them, too.</summary>
    public void EndFloorIfReached()
    {
        if (Keeper.Floor?.IsMissingIn(Keeper.Table) == false)
            Keeper.EndFloor();
    }

    private void GiveUpMissingWrites(string why)
    {
        if (Keeper.Floor is not { } floor)
            return;
        Notices.Add(new Notice(NoticeKind.WritesLost, Self, floor.Mark.Value, why));
        Keeper.EndFloor();
    }

    /// <summary>This server has a leader's history on disk.</summary>
    /// <param name="masterHasMissingWrites">
    /// A master sends history only as far as its own disk has it, so these writes may still follow.
    /// </param>
    public void OnHistoryReceived(bool masterHasMissingWrites)
    {
        Keeper.Floor?.LoweredEpoch = null;
        EndFloorIfReached();
        if (!masterHasMissingWrites)
            GiveUpMissingWrites("its leader did not send them");
        if (Eligibility.RejoinsFrom is not null)
            Disk.Add(DiskEffectKind.EndRejoin, default);
        Eligibility.OnHistoryComplete();
    }

    /// <summary>Compares another server's configuration with this server's; logs a difference.</summary>
    public void CompareConfig(long server, ReadOnlySpan<byte> text)
    {
        // A list that changes is in use at some servers earlier than at others.
        if (Members.Others.News(server, text) is { } difference && !Members.MayChange)
            Notice(NoticeKind.ConfigDiffers, server, difference);
    }

    /// <summary>
    /// The difference to a leader's list, if a <c>reconfig</c> has made that and this server cannot use it; null otherwise.
    /// </summary>
    public string? ChangeIn(ReadOnlySpan<byte> text)
    {
        var version = new Zxid(ConfigComparison.VersionOf(text));
        if (Members.MayChange || version.Value <= Config.Version || version.IsEpochStart)
            return null;
        return Members.Others.Difference(text, "the new configuration") is { } change
            ? $"the ensemble was reconfigured at zxid {version}. This server has reconfigEnabled=false, so it cannot "
                + "apply the change. Copy the new configuration to its zoo.cfg, and restart it. "
                + $"The difference: {change}"
            : null;
    }

    /// <summary>True for a transaction that changes the members of the ensemble (<c>reconfig</c>).</summary>
    public static bool IsReconfig(ReadOnlySpan<byte> txn) =>
        txn.Length > TypeOffset + 4 && BinaryPrimitives.ReadInt32BigEndian(txn[TypeOffset..]) == (int)OpCode.Reconfig;

    /// <summary>
    /// Must be called before a transaction is logged: if it changes the members, the new list is on disk before the transaction is.
    /// </summary>
    public void OnLogging(ReadOnlySpan<byte> txn)
    {
        Keeper.Table.OnLogged(txn);
        if (!IsReconfig(txn))
            return;
        var reader = new JuteReader(txn);
        _ = TxnHeader.Read(ref reader);
        if (EnsembleConfig.Parse(Encoding.UTF8.GetString(SetDataTxn.Read(ref reader).Data.Span)) is { } next)
            Members.Propose(next);
        if (!Members.IsOnlyVoter)
            Keeper.OnAmongOthers();
    }

    public void Notice(NoticeKind kind, long server, string text) => Notices.Add(new Notice(kind, server, 0, text));
}

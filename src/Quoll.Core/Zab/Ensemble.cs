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

    /// <summary>The only protocol version there is (<c>0x10000</c>).</summary>
    public const int ProtocolVersion = 0x10000;

    /// <summary>
    /// Marks a Quoll server, at the end of a packet's data, where Apache's servers ignore it. In FOLLOWERINFO: the learner truncates its
    /// log exactly. In LEADERINFO: the leader can be asked for a whole tree. In ACKEPOCH: the learner asks for one.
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

    public LeaderPauses Pauses { get; } = new();

    /// <summary>The interval (ms) of a leader's pings.</summary>
    public int PingInterval => LeaderTimeout > 0 ? Math.Min(LeaderTimeout / 5, TickTime / 2) : TickTime / 2;

    /// <summary>
    /// The time for which this process has run. It receives nothing while it stands still, so that time says nothing about others.
    /// </summary>
    public Instant Awake { get; private set; }

    /// <summary>True if this server can truncate its log exactly. Below its oldest snapshot it cannot, and needs a whole tree.</summary>
    public bool CutsExactly { get; set; } = true;

    /// <summary>The newest epoch that another server is known to have promised. That server follows no leader of an older epoch.</summary>
    public long NewestPromise { get; set; }

    /// <inheritdoc cref="RecoveredState.IsLost"/>
    public bool IsLost { get; set; }

    /// <summary>
    /// True if this server's digest differs from the ensemble's. It then cannot lead, and requests a whole tree. It still votes, because it
    /// knows which changes it has acknowledged.
    /// </summary>
    public bool IsDoubted { get; set; }

    /// <summary>The last transaction that this server can answer for; -1 if it does not know.</summary>
    public Zxid KnownLast => IsLost ? new Zxid(-1) : History.Last;

    /// <summary>The newest epoch whose history this server can answer for.</summary>
    public long KnownEpoch => IsLost ? 0 : Epochs.Current;

    /// <summary>The current list of servers.</summary>
    public EnsembleConfig Config => Members.Current;

    public bool Votes => Members.Votes;

    /// <summary>True if this server votes, and knows which transactions it has acknowledged.</summary>
    public bool HasSay => Votes && !IsLost;

    /// <summary>True if this server may be elected.</summary>
    public bool MayLead => HasSay && !IsDoubted;

    /// <summary>Time has passed. The host reports that often, and a long step means that the process stood still.</summary>
    public void Pass(long milliseconds) => Awake += Math.Min(milliseconds, LeaderTimeout / 4);

    /// <summary>
    /// The reason why this server must not replace its history by that of the given leader; null if it may. Names and addresses are reused,
    /// so the leader may belong to another ensemble, of which this server may have the only copy.
    /// </summary>
    public string? WhyNotReplacedBy(long server) => History.Last == default || !Members.Others.IsStrange(server)
        ? null
        : "its list of servers has none of the hosts of this server's, so it seems to belong to another ensemble, and its history would "
            + "replace the one here. If this server is to join it, give it an empty data directory";

    /// <summary>Compares another server's configuration with this server's; logs a difference.</summary>
    public void CompareConfig(long server, ReadOnlySpan<byte> text)
    {
        // A list that changes is in use at some servers earlier than at others.
        if (Members.Others.News(server, text) is { } difference && !Members.MayChange)
            Notice(NoticeKind.ConfigDiffers, server, difference);
    }

    /// <summary>
    /// The difference to a leader's list of servers, if that is newer than this server's and this server cannot use it; null otherwise.
    /// </summary>
    public string? ChangeIn(ReadOnlySpan<byte> text) =>
        !Members.MayChange && ConfigComparison.VersionOf(text) is var version && version > Config.Version
        && Members.Others.Difference(text) is { } change
            ? $"the ensemble was changed at {new Zxid(version)} ({change}): update this server's configuration and restart it"
            : null;

    /// <summary>True for a transaction that changes the members of the ensemble (<c>reconfig</c>).</summary>
    public static bool IsChange(ReadOnlySpan<byte> txn) =>
        txn.Length > TypeOffset + 4 && BinaryPrimitives.ReadInt32BigEndian(txn[TypeOffset..]) == (int)OpCode.Reconfig;

    /// <summary>
    /// Must be called before a transaction is logged: if it changes the members, the new list is on disk before the transaction is.
    /// </summary>
    public void OnLogging(ReadOnlySpan<byte> txn)
    {
        if (!IsChange(txn))
            return;
        var reader = new JuteReader(txn);
        _ = TxnHeader.Read(ref reader);
        if (EnsembleConfig.Parse(Encoding.UTF8.GetString(SetDataTxn.Read(ref reader).Data.Span)) is { } next)
            Members.Propose(next);
    }

    public void Notice(NoticeKind kind, long server, string text) => Notices.Add(new Notice(kind, server, 0, text));
}

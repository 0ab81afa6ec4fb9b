using Quoll.Core.Quorum;
using Quoll.Protocol;
using Quoll.Protocol.Jute;
using Quoll.Protocol.Records;

namespace Quoll.Core.Tree;

/// <summary>
/// Everything that transactions change and snapshots contain: the tree, the sessions with their timeouts, and the last applied zxid.
/// </summary>
internal sealed class Database
{
    public static ReadOnlySpan<byte> ZookeeperPath => "/zookeeper"u8;
    public static ReadOnlySpan<byte> ConfigPath => "/zookeeper/config"u8;
    private const int RoomForLocks = 1 << 20;
    private const int DigestHistoryInterval = 128;
    private const int DigestHistoryLength = 1024;
    private static readonly AclRow[] ReadOnlyToAll = [new(Permissions.Read, "world", "anyone")];
    private bool _beganOversized;
    private long? _leastLimit;

    public Database(PeerOptions options)
    {
        Options = options;
        Tree = new DataTree(options);
        Quotas = new Quotas(Tree, options.Seed);
        Recent = new RecentChanges(options.Memory.RecentChanges);
        LogSizes = new LogSizes(precision: options.LargeLog / 32);
        AddInitialZnodes();
    }

    public PeerOptions Options { get; }

    /// <summary>Null unless clients may use ClickHouse's extensions. Each role that serves sets it.</summary>
    public MemberFeatures? Features { get; set; }

    /// <summary>The leader's <c>inheritAcls</c>, as clients are told. Each role that serves sets it.</summary>
    public AclInheritance? ReportedInheritance { get; set; }

    /// <summary>After a reload: the present paths, and those on which clients may still rely. Otherwise null.</summary>
    public AclInheritance? PromisedInheritance { get; set; }

    public DataTree Tree { get; }

    /// <summary>The tree has the higher limit of <see cref="MemoryLimits.OversizedTree"/>.</summary>
    public bool IsOversized =>
        Options.Memory.OversizedTree > 0 && (_beganOversized || TreeSize.HasOutgrown(Tree, Options.Memory.TreeSize));

    /// <summary>The size up to which this server, as the leader, lets the tree grow.</summary>
    public long TreeLimit => Math.Max(
        Options.Memory.TreeSize,
        IsOversized ? Math.Max(TreeSize.SizeThatFills(Tree, Options.Memory.OversizedTree), _leastLimit ?? 0) : 0);

    public Quotas Quotas { get; }

    public RecentChanges Recent { get; }

    public LogSizes LogSizes { get; }

    public AclChanges AclChanges { get; } = new();

    /// <summary>Timeouts of the sessions, in milliseconds.</summary>
    public Dictionary<long, int> Sessions { get; } = [];

    public Zxid LastProcessed { get; set; }

    /// <summary>
    /// The newest transaction by which a client changed a znode. Of those in a snapshot, only creates and changes of data are seen.
    /// The mark of a run without other voters counts as such a change.
    /// </summary>
    public Zxid LastWrite { get; set; }

    /// <summary>The newest end of a session with ephemeral znodes; 0 if there was none since the snapshot.</summary>
    public Zxid LastEphemeralsEnded { get; set; }

    /// <summary>Digests in transactions can't be compared before this zxid: the loaded state was fuzzy, or may have been.</summary>
    public Zxid DigestsComparableFrom { get; set; }

    /// <summary>The digest at <see cref="DigestsComparableFrom"/>, if a snapshot contained one.</summary>
    public ulong? DigestThere { get; set; }

    /// <summary>The changes that this server has refused as leader, because the tree is at its limit.</summary>
    public long RefusedGrowth { get; set; }

    public long DigestsCompared { get; private set; }

    public long DigestMismatches { get; set; }

    /// <summary>True if the newest digest in a transaction matched this tree; null if none was compared.</summary>
    public bool? IsNewestDigestRight { get; set; }

    /// <summary>Past digests, one for every 128th zxid. Operators compare servers with them.</summary>
    public Queue<(Zxid Zxid, ulong Digest)> DigestHistory { get; } = new();

    /// <summary>An oversized tree keeps its limit from now on, so that it can shrink and grow again.</summary>
    public void OnServing()
    {
        _beganOversized = IsOversized;

        // A tree that was loaded even above that limit has been served elsewhere, and must still take locks.
        _leastLimit ??= IsOversized && Tree.Size > TreeLimit ? Tree.Size + RoomForLocks : 0;
    }

    /// <summary>
    /// Writes the ensemble's configuration to <c>/zookeeper/config</c>. This is not a transaction: each server writes its own, and the
    /// digest leaves that znode out.
    /// </summary>
    public void SetConfig(ReadOnlySpan<byte> text, long version, long wallClock)
    {
        var node = Tree.Find(ConfigPath);
        if (node == 0)
            node = AddConfig();
        Tree.SetData(node, ConfigPath, text, dataIsNull: false, version: -1, version, wallClock);
    }

    /// <summary>Compares the tree's digest with that of the transaction or the snapshot; false if they differ.</summary>
    public bool CheckDigest(ref JuteReader reader)
    {
        if (!Options.DigestEnabled || DigestsComparableFrom > LastProcessed)
            return true;
        RecordDigest();
        var agrees = true;
        if (DigestThere is { } expected)
        {
            agrees = DigestsComparableFrom != LastProcessed || expected == Tree.Digest;
            DigestsCompared += DigestsComparableFrom == LastProcessed ? 1 : 0;
            DigestThere = null;
        }
        else if (reader.Rest.Length >= 12)
        {
            var digest = TxnDigest.Read(ref reader);
            agrees = digest.Version != TreeDigest.Version || (ulong)digest.TreeDigest == Tree.Digest;
            DigestsCompared += digest.Version == TreeDigest.Version ? 1 : 0;
            IsNewestDigestRight = agrees;
        }

        if (!agrees)
            DigestMismatches++;
        return agrees;
    }

    /// <summary>Compares the digest of a snapshot just loaded with the tree, if both are of the same zxid.</summary>
    public void CheckLoadedDigest()
    {
        if (!Options.DigestEnabled || DigestThere is not { } expected || DigestsComparableFrom != LastProcessed)
            return;
        DigestThere = null;
        DigestsCompared++;
        if (expected != Tree.Digest)
            DigestMismatches++;
    }

    private void RecordDigest()
    {
        if (LastProcessed.Value % DigestHistoryInterval != 0)
            return;
        if (DigestHistory.Count == DigestHistoryLength)
            DigestHistory.Dequeue();
        DigestHistory.Enqueue((LastProcessed, Tree.Digest));
    }

    private void AddInitialZnodes()
    {
        var zookeeper = Add(DataTree.Root, ZookeeperPath, AclTable.OpenToAll, default);
        Add(zookeeper, "/zookeeper/quota"u8, AclTable.OpenToAll, default);
        AddConfig();
    }

    private int AddConfig() => Add(
        Tree.Find(ZookeeperPath), ConfigPath, Tree.Acls.Intern(ReadOnlyToAll),
        default(StatPersisted) with { Aversion = -1 });

    private int Add(int parent, ReadOnlySpan<byte> path, int acl, StatPersisted stat) =>
        Tree.Add(parent, path, default, dataIsNull: false, acl, stat);
}

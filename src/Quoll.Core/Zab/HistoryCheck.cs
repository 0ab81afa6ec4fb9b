using System.Globalization;
using System.Text;
using Quoll.Protocol;

namespace Quoll.Core.Zab;

/// <summary>A learner does not follow a master that lacks its confirmed writes, or an epoch that it has had.</summary>
/// <param name="Why">The ends of both histories, for people.</param>
/// <param name="IsEstablished">A quorum follows that master, so this was not just a candidate that is behind.</param>
internal sealed record Refusal(string Why, bool IsEstablished);

/// <summary>
/// Compares a learner's history with that of its master. It decides whether the learner may follow, whether it needs a
/// snapshot, and whether it must keep a copy of what it gives up.
/// </summary>
/// <param name="ensemble">The learner's ensemble.</param>
/// <param name="master">The master.</param>
/// <param name="epoch">The master's epoch.</param>
/// <param name="info">The master's description of its history; null if it sends none.</param>
internal sealed class HistoryCheck(Ensemble ensemble, MasterPort master, long epoch, LeaderInfo? info)
{
    private readonly bool _isContradicted = info?.Table.Contradicts(ensemble.Keeper.Table) == true;

    /// <summary>The master is a Quoll server, whose digests are those of its tree.</summary>
    public bool HasTrueDigests => info is not null;

    /// <summary>The master would send a snapshot to repair a tree whose digest differs.</summary>
    public bool OffersSnapshot => info is { TrustsItsTree: true };

    /// <summary>
    /// True if the learner has promised a newer epoch to another leader. That does not bind an observer once the master
    /// serves: it counts in none of this epoch's quorums, and no leader would make way for it.
    /// </summary>
    public bool IsOutdated => epoch < ensemble.Epochs.Accepted && !(ensemble.Members.Observes && info is { IsEstablished: true });

    /// <summary>The learner asks for a snapshot, because zxids cannot tell what it lacks.</summary>
    public bool AsksForSnapshot { get; private set; }

    /// <summary>The learner lacks confirmed writes, and the master's table shows that it has them.</summary>
    public bool MasterHasMissingWrites { get; } =
        info is not null && ensemble.Keeper.Floor?.IsMissingIn(info.Table) == false;

    /// <summary>
    /// The master needs promises, and lacks writes that the learner has lost. The learner's last zxid cannot show that.
    /// </summary>
    public bool IsBelowFloor =>
        info is { IsEstablished: false } && info.Table.Last < ensemble.Keeper.Floor?.LeastOfLeader;

    private EpochTable Own => ensemble.Keeper.Table;

    private string AdviceOnCandidate =>
        $". No quorum follows server {master.Server} yet. If its data is restored or outdated, its zxids can still be "
        + "higher. Rejoin this server only if you have restored the whole ensemble on purpose. Otherwise run "
        + $"quoll rejoin on server {master.Server}, with --from {ensemble.Self}";

    private Zxid Mark => ensemble.Keeper.Mark;

    /// <summary>True if the master's table shows that it lacks this transaction of the learner.</summary>
    public bool MasterLacks(Zxid zxid) => info?.Table.Contains(Own, zxid) == Containment.Lacks;

    /// <summary>Null if the learner may promise the master's epoch.</summary>
    public Refusal? BeforePromise(Instant now)
    {
        if (MasterLacks(Mark) && !IsMerelyAhead())
            return Lacks(info!.Table.Last);
        if (epoch < ensemble.Epochs.Current)
            return Refuse(
                $"the leader's epoch {epoch} is older than this server's current epoch {ensemble.Epochs.Current}");
        var hasGap = info is not null && ensemble.Keeper.Floor?.HasGapIn(Own) == true;
        AsksForSnapshot = _isContradicted || hasGap || (OffersSnapshot && ensemble.Digests.WantsSnapshot(now));
        return null;
    }

    /// <summary>Null if the learner may truncate its history at this zxid, or replace it by a tree of this zxid.</summary>
    /// <remarks>
    /// A damaged server gives way, and keeps a copy. A master without a table would accept its history as soon as its
    /// own zxids have passed it, and the two trees would differ.
    /// </remarks>
    public Refusal? BeforeReplacing(Zxid zxid) =>
        info is null && zxid < Mark && ensemble.Keeper.Floor is null ? Lacks(zxid) : null;

    /// <summary>The table of the history after the master's tree has replaced it.</summary>
    public EpochTable TableOfSnapshot(Zxid zxid)
    {
        var table = info?.Table ?? EpochTable.OfSnapshot(zxid);
        table.EndAt(zxid);
        return table;
    }

    /// <summary>The name of a folder for the files that the learner gives up; empty if the master has all that is in them.</summary>
    public byte[] FolderForCopy()
    {
        var isProved = Own.Last == default || info?.Table.Contains(Own, Own.Last) == Containment.Has;
        return isProved && !ensemble.Digests.IsTreeWrong
            ? []
            : Encoding.UTF8.GetBytes(AsideFolders.NameOf(ensemble.Peers.Stats.WallClock));
    }

    /// <summary>The same for a truncation after this zxid. The name shows if it is that of a usual failover.</summary>
    public byte[] FolderForTail(Zxid last)
    {
        var folder = FolderForCopy();
        var isTail = folder.Length > 0 && IsFailover(last);
        return isTail ? [.. folder, .. Encoding.UTF8.GetBytes(AsideFolders.Tail)] : folder;
    }

    // The master has all that is known to be committed, and nothing shows edited voters or a second history.
    private bool IsFailover(Zxid last)
    {
        var isShared = last != default && info?.Table.Contains(Own, last) == Containment.Has;
        var hasSameVoters = !ensemble.HasEditedVoters && epoch - last.Epoch < Epochs.SkippedForOtherVoters;
        return isShared && hasSameVoters && last >= (ensemble.Keeper.Floor?.Mark ?? Mark);
    }

    // An observer may have had commits from another follower. Its new one lets it wait until it has them, too.
    private bool IsMerelyAhead() => master.ForObservers && Mark.Epoch == epoch && !_isContradicted;

    private Refusal Lacks(Zxid end) =>
        Refuse(
            $"the leader lacks acknowledged writes that this server has. Those writes go up to zxid {Mark}, and the "
            + $"leader's history ends at {end}{(info is { IsEstablished: false } ? AdviceOnCandidate : "")}");

    private Refusal Refuse(string why) => new(why, info?.IsEstablished ?? true);
}

/// <summary>The names of the folders in which a server keeps histories that it has given up.</summary>
internal static class AsideFolders
{
    /// <summary>
    /// Ends the name of a folder with only the end of a log, after the commit mark. The name does not claim that no
    /// client saw these transactions confirmed: a server cannot know whether others have lost their disks.
    /// </summary>
    public const string Tail = ".tail";

    /// <summary>The folder for a run that is undone. It has no write of a client.</summary>
    public static string NameOf(LoneRun run) => $"aside.{run.After.Value:x}.alone";

    /// <param name="wallClock">Milliseconds since 1970.</param>
    public static string NameOf(long wallClock) =>
        "aside." + DateTimeOffset.FromUnixTimeMilliseconds(wallClock).ToString("yyyyMMdd-HHmmss-fff", CultureInfo.InvariantCulture);
}

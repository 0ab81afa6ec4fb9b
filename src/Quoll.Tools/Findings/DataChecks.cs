using System.Text;
using Quoll.Core.Roles;
using Quoll.Core.Tree;
using Quoll.Hosting;
using Quoll.Protocol;
using Quoll.Protocol.Platform;
using Quoll.Server.Config;
using Quoll.Server.Host;
using Quoll.Server.Status;
using Quoll.Storage;
using Quoll.Tools.Backups;

namespace Quoll.Tools.Findings;

/// <summary>How thoroughly the snapshots and logs are read.</summary>
internal enum DataDepth
{
    /// <summary>Checksums and gaps, which needs little memory.</summary>
    Scan,

    /// <summary>Builds the tree, and compares its digests.</summary>
    Replay,
}

/// <summary>Reads the snapshots and logs as a start would, and changes none of them.</summary>
/// <param name="config">The configuration.</param>
/// <param name="checks">The checks of its start.</param>
/// <param name="isInUse">A server may be writing the files.</param>
internal sealed class DataChecks(ServerConfig config, StartChecks checks, bool isInUse)
{
    private const int ReadsOfChangingFiles = 3;
    private const long Megabyte = 1 << 20;
    private const string Recover = "See docs/operate/recovery.md.";

    private readonly ServerFiles _files = checks.Files;

    /// <summary>The running server has said that it has no znodes but the built-in ones.</summary>
    public bool IsRunningServerEmpty { get; init; }

    /// <exception cref="StorageException">The server would refuse the files.</exception>
    public List<Finding> Run(DataDepth depth, CancellationToken stop)
    {
        if (checks.ReplacesHistory)
            return [Finding.Warn(FindingKind.DataUnchecked,
                "The data was not checked: a pending quoll rejoin or restore replaces it at the next start.", "")];
        try
        {
            var findings = CheckNewest(depth);
            return depth == DataDepth.Replay ? [.. findings, .. CheckHistory(stop)] : findings;
        }
        catch (Exception e) when (e.GetBaseException() is OutOfMemoryException)
        {
            throw new InvalidDataException(
                $"The tree does not fit into the {PeerSettings.Heap / Megabyte} MB that this process may use. "
                + "A server would not start with so little memory, either.");
        }
    }

    private List<Finding> CheckNewest(DataDepth depth)
    {
        var (state, report) = Read(depth);
        var caveat = isInUse
            ? "A server is running, so a file that it is still writing can look incomplete. Run the check again."
            : "";
        List<Finding> findings = [.. report.Remarks.Select(text => Finding.Warn(FindingKind.StartWarning,
            $"A simulated start, which changed no files, reported: {text}", caveat))];
        if (state.MissingLog is { } missing)
            findings.Add(Finding.Warn(FindingKind.MissingLog,
                missing, "If started now, the server would copy all data from a leader first."));
        if (state.MissingWrite is { } write)
        {
            findings.Add(Finding.Warn(FindingKind.MissingWrites,
                $"The files lack confirmed writes up to {write}: they are damaged, or were replaced by older ones.",
                state.Floor is null ? Recover : $"The server starts. {MissingWritesText.Advice(config)}."));
        }

        if (report.Empty)
            return [.. findings, CheckEmpty(state)];
        var source = $"{report.Snapshot ?? "The log"} and {Plural.Of(report.Transactions, "later transaction")}";
        findings.Add(Finding.Ok($"{source} can be read, up to {report.LastZxid}"));
        return depth == DataDepth.Replay
            ? [.. findings, CheckDigest(state), CheckMemory(state), .. CheckAcls(state.Database.Tree)]
            : findings;
    }

    // A running server takes snapshots and purges files during the reading. Real damage is there each time.
    private (RecoveredState State, RecoveryReport Report) Read(DataDepth depth, int attempt = 1)
    {
        var options = PeerSettings.Of(config);
        var mayRepeat = isInUse && attempt < ReadsOfChangingFiles;
        try
        {
            return depth == DataDepth.Scan
                ? DirectoryReader.Scan(_files, options)
                : DirectoryReader.Load(_files, options);
        }
        catch (Exception e) when (mayRepeat && e is StorageException { InnerException: null } or FileNotFoundException)
        {
            return Read(depth, attempt + 1);
        }
    }

    private Finding CheckEmpty(RecoveredState state)
    {
        if (Directory.Exists(config.Storage.DataDir) && DiskSpace.Of(config.Storage.DataDir) is (Free: 0, Size: > 0))
            throw checks.Unusable("No space left for the first snapshot");
        if (state is { IsLost: true, Members: not null })
        {
            return Finding.Warn(FindingKind.LostData,
                $"{_files.Snapshots} has an ensemble configuration but no data, so the server assumes that its disk "
                + "was lost. It does not vote until a leader has sent it all data.",
                "To begin a new ensemble instead, stop the server and delete "
                + $"{Path.Combine(_files.Snapshots, MembersFile.Name)}.");
        }

        if (!isInUse || checks.Locked is not null)
            return Finding.Ok($"{_files.Snapshots} has no data yet");

        // A member would copy the data from its leader. A standalone server would serve an empty tree.
        return new Finding(FindingKind.EmptyData,
            config.Quorum.HasOthers || IsRunningServerEmpty ? Weight.Warning : Weight.Fault,
            $"{_files.Snapshots} has no data: the server running at the configured client port "
            + "keeps its data elsewhere.",
            "Set dataDir to the absolute path of that server's data directory.");
    }

    private static Finding CheckDigest(RecoveredState state)
    {
        if (!state.EndsWithRightDigest)
        {
            return Finding.Fault(FindingKind.WrongDigest,
                $"The digest at {state.LastZxid} does not match the znodes: changes are missing or wrong.",
                $"Check the other servers, too, and do not migrate from these files. {Recover}");
        }

        return state.Database.DigestsCompared == 0
            ? Finding.Warn(FindingKind.NoDigest,
                "The newest state was not checked against a digest: the files have none, or digests are disabled.", "")
            : Finding.Ok($"The digest at {state.LastZxid} matches the znodes");
    }

    private static Finding CheckMemory(RecoveredState state)
    {
        var (size, limit) = (state.Database.Tree.Size, state.Database.TreeLimit);
        var what = $"The {state.ZnodeCount} znodes need {(double)size / Megabyte:0.0} MB of memory; "
            + $"the limit for the tree here is {limit / Megabyte} MB";
        return size < limit * TreeWatch.WarnsAt && !state.Database.IsOversized
            ? Finding.Ok(what)
            : Finding.Warn(FindingKind.LittleMemory, $"{what}.",
                "Give the server more memory; see docs/operate/memory.md.");
    }

    private static IEnumerable<Finding> CheckAcls(DataTree tree)
    {
        const int MaxNamed = 5;
        var closed = tree.Acls.All().Where(acl => !AclInheritance.IsOpen(acl.List.Entries))
            .Select(acl => acl.Key).ToHashSet();

        // Every server creates this znode with an open ACL.
        var own = tree.Find("/zookeeper"u8);
        var open = Enumerable.Range(0, tree.End).Where(node => node > DataTree.Root && node != own && tree.InUse(node))
            .Where(node => closed.Contains(tree[tree[node].Parent].Acl) && !closed.Contains(tree[node].Acl)).ToList();
        if (open.Count == 0)
            yield break;
        var paths = open.Take(MaxNamed).Select(node => Encoding.UTF8.GetString(tree.PathOf(node)));
        yield return Finding.Warn(FindingKind.OpenZnodes,
            $"{Plural.Of(open.Count, "znode")} can be changed by anybody despite having a "
            + $"parent with a restricted ACL{(open.Count > MaxNamed ? ", such as" : ":")} {string.Join(", ", paths)}.",
            "A parent's ACL does not protect its children. Restrict the children's ACLs with quoll setAcl -R, and set "
            + "inheritAcls on all servers to protect new znodes. See docs/operate/security.md.");
    }

    private List<Finding> CheckHistory(CancellationToken stop)
    {
        // Frees the first tree, so that a server on this machine does not compete with two.
        GC.Collect();
        try
        {
            var spans = DirectoryPast.ReplayAll(new BackupSource(_files.Snapshots, _files.Logs), stop);
            return [.. spans.Select(Describe), .. spans.Zip(spans.Skip(1), DescribeGap)];
        }
        catch (FileNotFoundException e)
        {
            return [Finding.Warn(FindingKind.HistoryUnchecked,
                $"The older snapshots and logs were not checked: {e.FileName} was purged during the check.",
                "Run the check again.")];
        }
        catch (Exception e) when (e is StorageException or InvalidDataException)
        {
            const string Effect =
                "The server can start without these files, but quoll history and quoll restore need them.";
            return [Finding.Fault(FindingKind.HistoryUnusable,
                $"The older transaction logs cannot be replayed: {e.Message}", Effect)];
        }
    }

    private static Finding Describe(ReplayedSpan span)
    {
        var digests = span.DigestsCompared == 0
            ? "digests not checked, because the files have none"
            : $"{Plural.Of(span.DigestsCompared, "digest")} compared, "
                + $"{Plural.Of(span.DigestMismatches, "differs", "differ")}";
        var what = $"Replayed {Plural.Of(span.Count, "transaction")} after {Path.GetFileName(span.Snapshot)}, "
            + $"from {BackupPoint.TextOf(span.Began)} to {BackupPoint.TextOf(span.Ended)}: {digests}";
        return span.DigestMismatches == 0
            ? Finding.Ok(what)
            : Finding.Warn(FindingKind.OldDigest, $"{what}.",
                "A single mismatch can be harmless: an Apache leader sometimes logs a wrong digest. Many mismatches "
                + "mean that the servers' data differs.");
    }

    private static Finding DescribeGap(ReplayedSpan before, ReplayedSpan after) => Finding.Warn(FindingKind.LogGap,
        $"The log has a gap between {before.Last} and the zxid of {Path.GetFileName(after.Snapshot)}.",
        "That is normal if a leader sent this snapshot. Otherwise a log file was lost. "
        + "The server does not need that file to start.");
}

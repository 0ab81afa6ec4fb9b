using Quoll.Protocol;
using Quoll.Tools.Transactions;

namespace Quoll.Tools.Backups;

/// <summary>The deletes of persistent znodes below a path, up to some point of the log.</summary>
/// <param name="Count">Their number.</param>
/// <param name="LastTime">The time of the last one.</param>
/// <param name="RunBegan">The first transaction of the run of deletes to which the last one belongs.</param>
/// <param name="RunCount">The number of those in that run.</param>
internal readonly record struct EarlierDeletes(long Count, long LastTime, Zxid RunBegan, long RunCount)
{
    public string Describe(string path) =>
        $"This undo does not cover {Plural.Of(Count, "earlier delete")} below {path}. "
        + $"Of those, the last series of deletes ({Plural.Of(RunCount, "znode")}) "
        + $"ended at {BackupPoint.TextOf(DateTimeOffset.FromUnixTimeMilliseconds(LastTime))}.";
}

/// <summary>
/// Finds where the last deletion of a znode began. A recursive delete takes several transactions, so the deletion
/// includes the deletes below the znode that the same session made directly before it.
/// </summary>
internal sealed class LastDelete(string path)
{
    private const long MaxPauseMs = 10_000;

    private readonly Dictionary<long, Run> _runsBySession = [];
    private readonly HashSet<string?> _ephemerals = [];
    private EarlierDeletes _soFar;
    private long _prunedAt;
    private long? _logBegan;
    private Zxid? _afterFirstPause;

    /// <summary>The first transaction of the deletion; null if the znode was not deleted.</summary>
    public Zxid? First { get; private set; }

    /// <summary>The deletes before <see cref="First"/>: an earlier attempt, or an application's own work.</summary>
    public EarlierDeletes Earlier { get; private set; }

    /// <summary>True if the log has at most one pause before the deletion, so that it may have begun earlier.</summary>
    public bool IsAtStartOfLog => First < _afterFirstPause || _afterFirstPause is null;

    /// <summary>Set by <see cref="Find"/> if the files may not have the whole deletion.</summary>
    public string? Warning { get; private set; }

    /// <summary>Set by <see cref="Find"/>: the log continues without a gap from the deletion up to here.</summary>
    public Zxid UnbrokenUntil { get; private set; }

    /// <summary>Searches a server's logs. Transactions after <paramref name="until"/> are not read.</summary>
    public static LastDelete Find(BackupSource source, string path, long? until, CancellationToken stop)
    {
        var deletion = new LastDelete(path);
        var spans = DirectoryPast.ReadAll(source, txn =>
        {
            stop.ThrowIfCancellationRequested();
            foreach (var change in LoggedChange.In(txn))
                deletion.Add(change);
        }, until ?? long.MaxValue);
        deletion.UnbrokenUntil = spans.Find(span => span.Last >= deletion.First).Last;
        if (deletion is { First: not null, IsAtStartOfLog: true } && spans[0].After.Counter > 0)
        {
            deletion.Warning =
                "Some znodes of this subtree may have been deleted before the oldest snapshot was taken. Those can be "
                + "restored only from a backup.";
        }

        return deletion;
    }

    /// <summary>Takes the next change of the log.</summary>
    public void Add(LoggedChange change)
    {
        var header = change.Header;
        if (header.Time - (_logBegan ??= header.Time) > MaxPauseMs)
            _afterFirstPause ??= new Zxid(header.Zxid);
        if (!change.IsBelow(path))
            return;
        ForgetEndedRuns(header.Time);
        var continues = _runsBySession.Remove(header.ClientId, out var run) && header.Time - run.LastTime <= MaxPauseMs;
        if (change.Kind == "create" && change.Owner == header.ClientId)
            _ephemerals.Add(change.Path);
        if (change.Kind != "delete")
            return;
        if (!continues)
            run = new Run(new Zxid(header.Zxid), header.Time, 0, _soFar);

        // The server's own deletes are those of ended sessions, containers and znodes with a TTL.
        var isByClient = (OpCode)header.Type is not (OpCode.CloseSession or OpCode.DeleteContainer);
        if (!_ephemerals.Remove(change.Path) && isByClient)
        {
            run = run with { Count = run.Count + 1 };
            _soFar = new EarlierDeletes(_soFar.Count + 1, header.Time, run.First, run.Count);
        }

        _runsBySession[header.ClientId] = run with { LastTime = header.Time };
        if (change.Path == path)
        {
            (First, Earlier) = (run.First, run.Before);
            _runsBySession.Clear();
        }
    }

    // A server runs this search too, and cannot remember each session that has ever released a lock below the path.
    private void ForgetEndedRuns(long now)
    {
        if (now - _prunedAt <= MaxPauseMs)
            return;
        _prunedAt = now;
        foreach (var (session, run) in _runsBySession)
        {
            if (now - run.LastTime > MaxPauseMs)
                _runsBySession.Remove(session);
        }
    }

    private readonly record struct Run(Zxid First, long LastTime, long Count, EarlierDeletes Before);
}

using Quoll.Protocol;
using Quoll.Tools.Transactions;

namespace Quoll.Cli.Backups;

/// <summary>
/// Finds where the last deletion of a znode began. A recursive delete takes several transactions, so the deletion
/// includes the deletes below the znode that the same session made directly before it.
/// </summary>
internal sealed class LastDelete(string path)
{
    private const long MaxPauseMs = 10_000;

    private readonly Dictionary<long, (Zxid First, long LastTime)> _runsBySession = [];
    private long? _logBegan;
    private Zxid? _afterFirstPause;

    /// <summary>The first transaction of the deletion; null if the znode was not deleted.</summary>
    public Zxid? First { get; private set; }

    /// <summary>True if the log has at most one pause before the deletion, so that it may have begun earlier.</summary>
    public bool IsAtStartOfLog => First < _afterFirstPause || _afterFirstPause is null;

    /// <summary>Takes the next change of the log.</summary>
    public void Add(LoggedChange change)
    {
        var header = change.Header;
        if (header.Time - (_logBegan ??= header.Time) > MaxPauseMs)
            _afterFirstPause ??= new Zxid(header.Zxid);
        if (!change.IsBelow(path))
            return;
        var continues = _runsBySession.Remove(header.ClientId, out var run) && header.Time - run.LastTime <= MaxPauseMs;
        if (change.Kind != "delete")
            return;
        var first = continues ? run.First : new Zxid(header.Zxid);
        _runsBySession[header.ClientId] = (first, header.Time);
        if (change.Path == path)
        {
            First = first;
            _runsBySession.Clear();
        }
    }
}

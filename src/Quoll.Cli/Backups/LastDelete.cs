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

    /// <summary>The first transaction of the deletion; null if the znode was not deleted.</summary>
    public Zxid? First { get; private set; }

    /// <summary>Takes the next change of the log.</summary>
    public void Add(LoggedChange change)
    {
        if (!change.IsBelow(path))
            return;
        var header = change.Header;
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

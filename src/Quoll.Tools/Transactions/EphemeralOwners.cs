using Quoll.Core.Tree;
using Quoll.Protocol;

namespace Quoll.Tools.Transactions;

/// <summary>Tracks which session owns which ephemeral znodes, through a snapshot and the log after it.</summary>
/// <param name="isWanted">Selects the znodes by path and session.</param>
internal sealed class EphemeralOwners(Func<string, long, bool> isWanted)
{
    private const int BytesOfEntry = 96;

    private readonly Dictionary<string, long> _owners = [];
    private readonly Dictionary<long, HashSet<string>> _paths = [];

    /// <summary>The estimated memory of the table.</summary>
    public long Bytes { get; private set; }

    public void ReadSnapshot(string file, CancellationToken stop) =>
        new SnapshotZnodes((path, _, stat) => SetOwner(path, stat.EphemeralOwner), stop).Read(file);

    /// <summary>Takes the next transaction, and returns its changes with the deletes that a close omits.</summary>
    public List<LoggedChange> Apply(DecodedTxn txn)
    {
        if (txn.Operation.Type == OpCode.CloseSession && _paths.TryGetValue(txn.Header.ClientId, out var owned))
        {
            var all = (txn.Operation.Ephemerals ?? []).Union(owned.Order(StringComparer.Ordinal));
            txn = txn with { Operation = txn.Operation with { Ephemerals = [.. all] } };
        }

        var changes = LoggedChange.In(txn);
        foreach (var change in changes.Where(change => change.Kind is "create" or "delete"))
            SetOwner(change.Path!, change.Owner);
        return changes;
    }

    private void SetOwner(string path, long owner)
    {
        var size = BytesOfEntry + (2 * path.Length);
        if (_owners.Remove(path, out var former))
        {
            Bytes -= size;
            _paths[former].Remove(path);
            if (_paths[former].Count == 0)
                _paths.Remove(former);
        }

        if (owner is 0 or EphemeralOwner.Container || !isWanted(path, owner))
            return;
        Bytes += size;
        _owners[path] = owner;
        if (!_paths.TryGetValue(owner, out var paths))
            _paths[owner] = paths = [];
        paths.Add(path);
    }
}

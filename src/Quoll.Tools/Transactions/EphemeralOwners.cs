using System.Text;
using Quoll.Core.Tree;
using Quoll.Protocol;

namespace Quoll.Tools.Transactions;

/// <summary>Tracks which session owns which ephemeral znodes, through a snapshot and the log after it.</summary>
/// <param name="isWanted">Selects the znodes by path and session.</param>
internal sealed class EphemeralOwners(Func<string, long, bool> isWanted)
{
    private const int BytesOfEntry = 96;

    private static readonly EqualityComparer<byte[]> SamePath =
        EqualityComparer<byte[]>.Create((one, two) => one.AsSpan().SequenceEqual(two), HashOf);

    private static readonly Comparer<byte[]> PathOrder =
        Comparer<byte[]>.Create((one, two) => one.AsSpan().SequenceCompareTo(two));

    // Paths take half as much memory in UTF-8 as in strings.
    private readonly Dictionary<byte[], long> _owners = new(SamePath);
    private readonly Dictionary<long, HashSet<byte[]>> _paths = [];

    /// <summary>The estimated memory of the table.</summary>
    public long Bytes { get; private set; }

    public void ReadSnapshot(string file, CancellationToken stop) =>
        new SnapshotZnodes((path, _, stat) => SetOwner(path, stat.EphemeralOwner), stop).Read(file);

    /// <summary>Takes the next transaction, and returns it with the ephemeral znodes that a close omits.</summary>
    public DecodedTxn Apply(DecodedTxn txn)
    {
        foreach (var change in LoggedChange.In(txn).Where(change => change.Kind is "create" or "delete"))
            SetOwner(change.Path!, change.Owner);
        if (txn.Operation.Type != OpCode.CloseSession || !_paths.TryGetValue(txn.Header.ClientId, out var owned))
            return txn;
        var omitted = owned.Order(PathOrder).ToList();
        omitted.ForEach(Remove);
        omitted.InsertRange(0, txn.Operation.Ephemerals ?? []);
        return txn with { Operation = txn.Operation with { Ephemerals = omitted } };
    }

    private static int HashOf(byte[] path)
    {
        var hash = default(HashCode);
        hash.AddBytes(path);
        return hash.ToHashCode();
    }

    private static int SizeOf(byte[] path) => BytesOfEntry + (2 * path.Length);

    private void Remove(byte[] path)
    {
        if (!_owners.Remove(path, out var former))
            return;
        Bytes -= SizeOf(path);
        _paths[former].Remove(path);
        if (_paths[former].Count == 0)
            _paths.Remove(former);
    }

    private void SetOwner(string path, long owner)
    {
        var key = Encoding.UTF8.GetBytes(path);
        Remove(key);
        if (owner is 0 or EphemeralOwner.Container || !isWanted(path, owner))
            return;
        Bytes += SizeOf(key);
        _owners[key] = owner;
        if (!_paths.TryGetValue(owner, out var paths))
            _paths[owner] = paths = new HashSet<byte[]>(SamePath);
        paths.Add(key);
    }
}

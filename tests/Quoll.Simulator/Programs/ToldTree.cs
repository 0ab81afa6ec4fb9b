using Quoll.Protocol.Records;
using Quoll.Recipes;

namespace Quoll.Simulator.Programs;

/// <summary>
/// Rebuilds a tree from the changes that one reader of a <see cref="TreeCache"/> receives, and checks that each change fits those before.
/// </summary>
internal sealed class ToldTree(Simulation simulation, string reader)
{
    private readonly Dictionary<string, CachedZnode> _there = new(StringComparer.Ordinal);
    private readonly Dictionary<string, Stat> _last = new(StringComparer.Ordinal);

    /// <summary>True if the cache last reported that it is fresh.</summary>
    public bool IsFresh { get; private set; }

    public IReadOnlyDictionary<string, CachedZnode> There => _there;

    public void Take(TreeChange change)
    {
        switch (change.Kind)
        {
            case TreeChangeKind.Fresh or TreeChangeKind.Stale:
                Expect(IsFresh != (change.Kind == TreeChangeKind.Fresh), change, "which was already reported");
                IsFresh = change.Kind == TreeChangeKind.Fresh;
                break;
            case TreeChangeKind.Added:
                Expect(!_there.ContainsKey(change.Path), change, "which already exists");
                Expect(_there.Count == 0 || _there.ContainsKey(ParentOf(change.Path)), change, "whose parent does not exist");
                Expect(IsNewer(change), change, "which is not newer than the last one");
                Put(change.Path, change.New!);
                break;
            case TreeChangeKind.Updated:
                Expect(IsAsTold(change), change, "but the old znode was another");
                Expect(IsNewer(change), change, "which is not newer than the last one");
                Put(change.Path, change.New!);
                break;
            default:
                Expect(IsAsTold(change), change, "but the old znode was another");
                Expect(!_there.Keys.Any(path => ParentOf(path) == change.Path), change, "which has children");
                _there.Remove(change.Path);
                break;
        }
    }

    private static string ParentOf(string path) => path[..Math.Max(path.LastIndexOf('/'), 1)];

    private void Put(string path, CachedZnode znode) => (_there[path], _last[path]) = (znode, znode.Stat);

    private bool IsAsTold(TreeChange change) =>
        _there.TryGetValue(change.Path, out var told) && change.Old is { } old && told.Stat.Mzxid == old.Stat.Mzxid;

    private bool IsNewer(TreeChange change)
    {
        if (!_last.TryGetValue(change.Path, out var last))
            return true;
        var next = change.New!.Stat;
        return change.Kind == TreeChangeKind.Added ? next.Czxid > last.Czxid : next.Mzxid > last.Mzxid;
    }

    private void Expect(bool isSo, TreeChange change, string otherwise)
    {
        if (!isSo)
            simulation.Report($"{reader} receives {change.Kind} of {change.Path}, {otherwise}");
    }
}

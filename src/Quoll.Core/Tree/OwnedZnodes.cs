namespace Quoll.Core.Tree;

/// <summary>
/// The znodes of each owner, chained through their branches: the ephemerals of a session, all containers, all TTL nodes.
/// A <see cref="Protocol.SignedPath"/> is chained with the containers. Costs nothing for other znodes without an owner.
/// </summary>
internal sealed class OwnedZnodes(DataTree tree, EphemeralOwner types) : ISessionPaths
{
    // TTL nodes have different owner fields, but form one group.
    private const long TtlGroup = -1;
    private readonly Dictionary<long, (int First, int Count)> _groups = [];

    /// <summary>Sessions that own ephemerals.</summary>
    public IEnumerable<long> Sessions => _groups.Keys.Where(key => key is not (EphemeralOwner.Container or TtlGroup));

    public int EphemeralCount { get; private set; }

    /// <summary>The ephemerals of the session that has most. This looks at each session.</summary>
    public int MostOfOneSession => Sessions.Select(CountOf).DefaultIfEmpty().Max();

    public int CountOf(long session) => _groups.GetValueOrDefault(session).Count;

    public int FirstEphemeral(long session) => _groups.GetValueOrDefault(session).First;

    public int FirstContainer => _groups.GetValueOrDefault(EphemeralOwner.Container).First;

    public int FirstTtl => _groups.GetValueOrDefault(TtlGroup).First;

    /// <summary>The next znode of a walk that takes several steps. A deletion moves it along the chain.</summary>
    public int Cursor { get; set; }

    int ISessionPaths.End => EphemeralCount > 0 ? tree.End : 0;

    (long Session, byte[] Path)? ISessionPaths.At(int row)
    {
        var owner = tree.InUse(row) && tree[row].Branch != 0 ? tree.BranchOf(row).EphemeralOwner : 0;
        return types.KindOf(owner) == OwnerKind.Session ? (owner, tree.PathOf(row).ToArray()) : null;
    }

    public void Add(int node, ref Branch branch) => Add(node, ref branch, GroupOf(branch.EphemeralOwner));

    /// <summary>Chains or unchains a persistent znode that may have got or lost the signature.</summary>
    public void OnSignature(int node, ref Branch branch, bool isSigned)
    {
        if (isSigned == IsChainedAsSigned(node, branch))
            return;
        if (isSigned)
            Add(node, ref branch, EphemeralOwner.Container);
        else
            Remove(node, ref branch);
    }

    private bool IsChainedAsSigned(int node, in Branch branch) =>
        branch.EphemeralOwner == 0 && (branch.PreviousOwned != 0 || FirstContainer == node);

    private void Add(int node, ref Branch branch, long key)
    {
        if (key == 0)
            return;
        var (first, count) = _groups.GetValueOrDefault(key);
        branch.NextOwned = first;
        branch.PreviousOwned = 0;
        if (first != 0)
            tree.BranchOf(first).PreviousOwned = node;
        _groups[key] = (node, count + 1);
        Count(key, 1);
    }

    public void Remove(int node, ref Branch branch)
    {
        var key = IsChainedAsSigned(node, branch) ? EphemeralOwner.Container : GroupOf(branch.EphemeralOwner);
        if (key == 0)
            return;
        if (Cursor == node)
            Cursor = branch.NextOwned;
        var (first, count) = _groups[key];
        if (branch.PreviousOwned != 0)
            tree.BranchOf(branch.PreviousOwned).NextOwned = branch.NextOwned;
        else
            first = branch.NextOwned;
        if (branch.NextOwned != 0)
            tree.BranchOf(branch.NextOwned).PreviousOwned = branch.PreviousOwned;
        branch.PreviousOwned = 0;
        if (count == 1)
            _groups.Remove(key);
        else
            _groups[key] = (first, count - 1);
        Count(key, -1);
    }

    private void Count(long key, int by)
    {
        if (key is not (EphemeralOwner.Container or TtlGroup))
            EphemeralCount += by;
    }

    private long GroupOf(long owner) => types.KindOf(owner) switch
    {
        OwnerKind.Persistent => 0,
        OwnerKind.Ttl => TtlGroup,
        _ => owner,
    };
}

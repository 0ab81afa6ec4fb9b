using System.Text;
using Quoll.Client;
using Quoll.Protocol;
using Quoll.Protocol.Jute;
using Quoll.Protocol.Records;

namespace Quoll.Simulator.Programs;

/// <summary>The tree after the last change, and the history of its znodes.</summary>
internal sealed class FinalTree
{
    private readonly Dictionary<string, (string Value, long Owner)> _znodes = new(StringComparer.Ordinal);
    private readonly Dictionary<string, AclRow[]> _acls = [];
    private readonly Simulation _simulation;

    public FinalTree(Simulation simulation)
    {
        _simulation = simulation;
        var tree = simulation.Servers[0].RecoverSynced().Database.Tree;
        for (var node = 1; node < tree.End; node++)
        {
            if (!tree.InUse(node))
                continue;
            var path = Encoding.UTF8.GetString(tree.PathOf(node));
            Add(path, tree.DataOf(node), tree.PersistedStatOf(node).EphemeralOwner);
            _acls[path] = tree.Acls[tree[node].Acl].Entries;
        }
    }

    /// <summary>Ephemeral znodes, each with the session that it belongs to.</summary>
    public IReadOnlyList<(string Path, long Owner)> Ephemerals =>
        [.. _znodes.Where(znode => znode.Value.Owner > 0).Select(znode => (znode.Key, znode.Value.Owner))];

    /// <summary>Returns the session that owns a znode; 0 if there is none, null if the znode does not exist.</summary>
    public long? Owner(string path) => _znodes.TryGetValue(path, out var znode) ? znode.Owner : null;

    public string? Value(string path) => _znodes.TryGetValue(path, out var znode) ? znode.Value : null;

    public AclEntry[]? Acl(string path) => _acls.TryGetValue(path, out var acl) ? AclEntry.FromRows(acl) : null;

    /// <summary>The paths of a znode and of all below it.</summary>
    public IReadOnlyList<string> Below(string root) =>
        [.. _znodes.Keys.Where(path => path == root || path.StartsWith(root + "/", StringComparison.Ordinal))];

    /// <summary>The names of a znode's children.</summary>
    public IReadOnlyList<string> Children(string path) =>
        [.. _znodes.Keys.Where(key => key.StartsWith(path + "/", StringComparison.Ordinal) && !key[(path.Length + 1)..].Contains('/'))
            .Select(key => key[(path.Length + 1)..]).Order(StringComparer.Ordinal)];

    /// <summary>The paths of all znodes that were ever created, in the order of the ensemble's history.</summary>
    public IReadOnlyList<string> Creations => [.. CreationsWithAcls.Select(znode => znode.Path)];

    /// <summary>The same, each with the ACL that it was created with.</summary>
    public IReadOnlyList<(string Path, AclEntry[] Acl)> CreationsWithAcls
    {
        get
        {
            var znodes = new List<(string, AclEntry[])>();
            ForEach((OpCode type, scoped ref JuteReader body) =>
            {
                // The records of all kinds of creates begin alike.
                if (type is not (OpCode.Create or OpCode.Create2 or OpCode.CreateContainer))
                    return;
                var create = CreateContainerTxn.Read(ref body);
                znodes.Add((create.Path.ToString(), AclEntry.Decode(create.Acl)));
            });
            return znodes;
        }
    }

    /// <summary>The znodes that were created with another ACL than their parent had at that moment.</summary>
    public IReadOnlyList<string> UnlikeTheirParents()
    {
        var (acls, unlike) = (new Dictionary<string, AclEntry[]>(), new List<string>());
        ForEach((OpCode type, scoped ref JuteReader body) =>
        {
            if (type == OpCode.SetAcl)
            {
                var change = SetAclTxn.Read(ref body);
                acls[change.Path.ToString()] = AclEntry.Decode(change.Acl);
            }
            else if (type is OpCode.Create or OpCode.Create2)
            {
                var create = CreateTxn.Read(ref body);
                var path = create.Path.ToString();
                acls[path] = AclEntry.Decode(create.Acl);
                if (!acls[path].SequenceEqual(acls[path[..Math.Max(path.LastIndexOf('/'), 1)]]))
                    unlike.Add(path);
            }
        });
        return unlike;
    }

    private void Add(string path, ReadOnlySpan<byte> value, long owner) => _znodes[path] = (Encoding.UTF8.GetString(value), owner);

    private delegate void Visit(OpCode type, scoped ref JuteReader body);

    /// <summary>The values that a znode was set to, in the order of the ensemble's history.</summary>
    public IReadOnlyList<string> History(string path)
    {
        var values = new List<string>();
        ForEach((OpCode type, scoped ref JuteReader body) =>
        {
            if (type != OpCode.SetData)
                return;
            var txn = SetDataTxn.Read(ref body);
            if (txn.Path.ToString() == path)
                values.Add(txn.Data.ToString());
        });
        return values;
    }

    /// <summary>The paths that each transaction has created or deleted, in the order of the history.</summary>
    public IReadOnlyList<List<string>> Transactions()
    {
        var all = new List<List<string>>();
        ForEach(
            (OpCode type, scoped ref JuteReader body) =>
            {
                if (type is OpCode.Create or OpCode.Create2)
                    all[^1].Add(CreateTxn.Read(ref body).Path.ToString());
                else if (type == OpCode.Delete)
                    all[^1].Add(DeleteTxn.Read(ref body).Path.ToString());
            },
            () => all.Add([]));
        return all;
    }

    private void ForEach(Visit visit, Action? onTransaction = null)
    {
        foreach (var zxid in _simulation.Ledger.Committed)
        {
            onTransaction?.Invoke();
            var reader = new JuteReader(_simulation.Ledger.Entries[zxid].Txn);
            var header = TxnHeader.Read(ref reader);
            if ((OpCode)header.Type != OpCode.Multi)
            {
                visit((OpCode)header.Type, ref reader);
                continue;
            }

            // The log of a refused multi keeps the parts before the error, although the servers apply none of them.
            var parts = MultiTxn.Read(ref reader).Txns;
            var isRefused = false;
            foreach (var part in parts)
                isRefused |= (OpCode)part.Type == OpCode.Error;
            if (isRefused)
                continue;
            foreach (var part in parts)
            {
                var body = new JuteReader(part.Body.Span);
                visit((OpCode)part.Type, ref body);
            }
        }
    }
}

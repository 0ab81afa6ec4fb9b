using Quoll.Protocol;
using Quoll.Simulator.Clients;

namespace Quoll.Simulator.Checks;

/// <summary>
/// Executes a request of <see cref="SubtreeWorkload"/> on a copy of the subtree. Its reply, and the subtree after its
/// transaction, must be the same.
/// </summary>
internal sealed class SubtreeChecker(Simulation simulation, Model model, Operation change)
{
    private readonly Dictionary<string, (long Czxid, long Owner)> _copy = SubtreeOf(model);

    private bool WasNotExecuted => change.Error switch
    {
        ErrorCode.SessionMoved => true,
        ErrorCode.SessionExpired => !model.IsAlive(change.Session),
        ErrorCode.MarshallingError => !simulation.Traits.AllHaveExtensions,
        _ => false,
    };

    /// <summary>Also applies the transaction to the model.</summary>
    public void Check(byte[] txn)
    {
        var parts = change.Op == OpCode.Multi ? change.Parts : [change];
        var expected = !WasNotExecuted && parts.All(Succeeds) ? _copy : SubtreeOf(model);
        var header = model.Apply(change.Zxid, txn);
        if (header.ClientId != change.Session || header.Cxid != change.Xid)
            Report("is answered with the transaction of another request");
        if ((change.Error == ErrorCode.Ok) != (expected == _copy))
            Report($"is answered with {change.Error}");
        if (!SubtreeOf(model).ToHashSet().SetEquals(expected))
            Report($"leaves {string.Join(' ', SubtreeOf(model))} instead of {string.Join(' ', expected)}");
    }

    private static Dictionary<string, (long Czxid, long Owner)> SubtreeOf(Model model) => model.Znodes
        .Where(znode => znode.Key.StartsWith(SubtreeWorkload.Root, StringComparison.Ordinal))
        .ToDictionary(znode => znode.Key, znode => (znode.Value.Czxid, znode.Value.Owner));

    private bool Succeeds(Operation part)
    {
        var error = Execute(part);
        if (part.Error != error)
            Report($"is answered with {part.Error} instead of {error} for {part.Op} {part.Path}");
        var hasPath = change.Error == ErrorCode.Ok && part.Op is OpCode.Create or OpCode.CreateIfNotExists;
        if (part.CreatedPath != (hasPath ? part.Path : null))
            Report($"is answered with the path {part.CreatedPath} for {part.Op} {part.Path}");
        return error == ErrorCode.Ok;
    }

    // All znodes have the version 0.
    private ErrorCode Execute(Operation part) => (part.Op, Exists: _copy.ContainsKey(part.Path)) switch
    {
        (OpCode.Create, true) => ErrorCode.NodeExists,
        (OpCode.Create or OpCode.CreateIfNotExists, false) => Create(part),
        (OpCode.CheckNotExists, true) when part.Version <= 0 => ErrorCode.NodeExists,
        (OpCode.Delete, false) => ErrorCode.NoNode,
        (OpCode.Delete, true) => Remove(part.Path, 1),
        (OpCode.RemoveRecursive, true) => Remove(part.Path, part.Version < 0 ? int.MaxValue : part.Version),
        _ => ErrorCode.Ok,
    };

    private ErrorCode Create(Operation part)
    {
        var hasParent = _copy.TryGetValue(part.Path[..part.Path.LastIndexOf('/')], out var parent);
        if (!hasParent && part.Path != SubtreeWorkload.Root)
            return ErrorCode.NoNode;
        if (parent.Owner != 0)
            return ErrorCode.NoChildrenForEphemerals;
        _copy.Add(part.Path, (change.Zxid, part.Ephemeral ? change.Session : 0));
        return ErrorCode.Ok;
    }

    private ErrorCode Remove(string root, int limit)
    {
        var paths = _copy.Keys.Where(path => $"{path}/".StartsWith($"{root}/", StringComparison.Ordinal)).ToList();
        if (paths.Count > limit)
            return ErrorCode.NotEmpty;
        paths.ForEach(path => _copy.Remove(path));
        return ErrorCode.Ok;
    }

    private void Report(string what) => simulation.Report($"{change}, at 0x{change.Zxid:x}, {what}");
}

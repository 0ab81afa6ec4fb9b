using Quoll.Protocol;
using Quoll.Simulator.Clients;

namespace Quoll.Simulator.Checks;

/// <summary>
/// Replays all committed transactions into the model, and compares each reply with the model at the reply's zxid. For a change this is its
/// own zxid, for a read the last one that it saw. No acknowledged change is lost, and none is applied twice.
/// </summary>
internal sealed class ReplyChecker
{
    private readonly Simulation _simulation;
    private readonly Dictionary<long, Operation> _changes = [];
    private readonly List<Operation> _reads;

    public ReplyChecker(Simulation simulation, IReadOnlyList<SimClient> clients)
    {
        _simulation = simulation;
        Model = new Model { Report = simulation.Report, HasLocalSessions = simulation.Traits.LocalSessions };
        var answered = clients.SelectMany(client => client.History)
            .Where(operation => operation is { Returned: not null, FoundNoRoom: false })
            .ToList();
        foreach (var change in answered.Where(operation => operation.IsChange))
        {
            if (!_changes.TryAdd(change.Zxid, change))
                simulation.Report($"{change} and {_changes[change.Zxid]} are both answered with 0x{change.Zxid:x}");
        }

        _reads = [.. answered.Where(operation => !operation.IsChange).OrderBy(operation => simulation.Ledger.LastOf(operation.Zxid))];
    }

    public Model Model { get; }

    public void Check()
    {
        var read = 0;
        var ledger = _simulation.Ledger;
        foreach (var zxid in ledger.Committed.Prepend(0))
        {
            if (zxid > 0)
                CheckChange(zxid, ledger.Entries[zxid].Txn);
            for (; read < _reads.Count && ledger.LastOf(_reads[read].Zxid) == zxid; read++)
                CheckRead(_reads[read]);
            if (read < _reads.Count && ledger.LastOf(_reads[read].Zxid) < zxid)
            {
                _simulation.Report($"{_reads[read]} is answered as of 0x{_reads[read].Zxid:x}, which was never committed");
                return;
            }
        }

        if (read < _reads.Count)
            _simulation.Report($"{_reads[read]} is answered as of 0x{_reads[read].Zxid:x}, which was never committed");
        foreach (var lost in _changes.Values)
            _simulation.Report($"{lost} was answered with 0x{lost.Zxid:x}, which was never committed");
    }

    private void CheckChange(long zxid, byte[] txn)
    {
        if (!_changes.Remove(zxid, out var change))
        {
            Model.Apply(zxid, txn);
            return;
        }

        if (SubtreeWorkload.Includes(change))
        {
            new SubtreeChecker(_simulation, Model, change).Check(txn);
            return;
        }

        var expected = Model.Predict(change);
        var path = change.Op == OpCode.Create && expected == ErrorCode.Ok ? Model.PathOf(change) : null;
        var header = Model.Apply(zxid, txn);
        if (header.ClientId != change.Session || header.Cxid != change.Xid)
            Report(change, $"with 0x{zxid:x}, which is request {header.Cxid} of session 0x{header.ClientId:x}");
        if (change.Error == ErrorCode.SessionMoved)
            return;
        if (change.Error != expected)
            Report(change, $"with {change.Error} at 0x{zxid:x} instead of {expected}");
        else if (path != change.CreatedPath)
            Report(change, $"with {change.CreatedPath} at 0x{zxid:x} instead of {path}");
        if (change.Error == ErrorCode.Ok)
            CheckResults(change);
    }

    private void CheckResults(Operation change)
    {
        foreach (var part in change.Parts.Append(change).Where(part => part.Op == OpCode.SetData))
        {
            if (part.Stat is not { } stat || Model.Find(part.Path)?.Version != stat.Version || stat.Mzxid != change.Zxid)
                Report(change, $"with {part.Stat} for {part.Path}");
        }
    }

    private void CheckRead(Operation read)
    {
        if (read.Op is OpCode.Sync or OpCode.SetWatches)
            return;
        var znode = Model.Find(read.Path);
        if (read.Error != (znode is null ? ErrorCode.NoNode : ErrorCode.Ok))
        {
            Report(read, $"with {read.Error} as of 0x{read.Zxid:x}, when the znode {(znode is null ? "did not exist" : "existed")}");
            return;
        }

        if (znode is null)
            return;
        if (read.Op == OpCode.GetData && read.Value != znode.Value)
            Report(read, $"as of 0x{read.Zxid:x}, when the value was {znode.Value}");
        if (read.Op == OpCode.GetChildren2 && !read.Children.Order(StringComparer.Ordinal).SequenceEqual(znode.Children))
        {
            var (told, there) = (string.Join(' ', read.Children), string.Join(' ', znode.Children));
            Report(read, $"with {told} as of 0x{read.Zxid:x}, when the children were {there}");
        }

        var stat = read.Stat!.Value;
        var same = stat.Version == znode.Version && stat.Czxid == znode.Czxid && stat.Mzxid == znode.Mzxid && stat.Pzxid == znode.Pzxid
            && stat.EphemeralOwner == znode.Owner && stat.NumChildren == znode.Children.Count;
        if (!same)
            Report(read, $"with {stat} as of 0x{read.Zxid:x}");
    }

    private void Report(Operation operation, string how) => _simulation.Report($"{operation} is answered {how}");
}

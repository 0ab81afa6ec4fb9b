using Quoll.Protocol;
using Quoll.Protocol.Records;
using Quoll.Simulator.Checks;
using Quoll.Simulator.Clients;

namespace Quoll.Interop.Crash;

/// <summary>
/// The writes of a load on real servers, judged by the simulator's <see cref="Linearizability"/> checker. A write that
/// has begun but not ended has an unknown outcome.
/// </summary>
internal sealed class LoadHistory
{
    private static readonly Register Absent = new(-1, null);
    private readonly Lock _gate = new();
    private readonly List<Operation> _operations = [];
    private long _clock;

    /// <summary>Records a write. Call this before the request is sent.</summary>
    public Operation Begin(Operation write)
    {
        lock (_gate)
        {
            write.Invoked = Tick();
            _operations.Add(write);

            // The session may expire at any time, without a reply to anyone.
            if (write.Ephemeral)
                Begin(new Operation(OpCode.Delete, write.Path));
            return write;
        }
    }

    /// <summary>Records the reply to a write. A write of data must have named the version that it expects.</summary>
    public void End(Operation write, ErrorCode error = ErrorCode.Ok)
    {
        lock (_gate)
            (write.Returned, write.Error, write.Stat) = (Tick(), error, new Stat { Version = write.Version + 1 });
    }

    /// <summary>Fails if a server has lost a confirmed write, or has a state that no write explains.</summary>
    /// <param name="syncAndRead">Syncs, and returns all znodes that exist where the load writes.</param>
    public async Task AssertExplainsAsync(Func<Task<Dictionary<string, Register>>> syncAndRead)
    {
        var asked = Tick();
        var found = await syncAndRead();
        lock (_gate)
        {
            // The name of a sequential znode whose reply was lost is found by its unique data.
            var byData = found.ToLookup(znode => znode.Value.Value, znode => znode.Key);
            foreach (var create in _operations.Where(each => each.Sequential))
                create.CreatedPath ??= byData[create.Value].FirstOrDefault();

            var byPath = _operations.ToLookup(each => each.CreatedPath ?? each.Path);
            foreach (var path in byPath.Select(znode => znode.Key).Union(found.Keys))
                Judge(path, [.. byPath[path]], found.GetValueOrDefault(path, Absent), asked);
        }
    }

    /// <summary>The same check for a load that only creates empty children of the root, given their names.</summary>
    public Task AssertExplainsNamesAsync(Func<Task<IEnumerable<string>>> syncAndList) => AssertExplainsAsync(
        async () => (await syncAndList()).ToDictionary(name => $"/{name}", _ => new Register(0, "")));

    private void Judge(string path, Operation[] earlier, Register state, long asked)
    {
        // A repeated read is not recorded, so the history grows with the writes and not with the number of checks.
        var last = earlier.LastOrDefault();
        if (last is { Op: OpCode.GetData, Stat: { } stat } && state == new Register(stat.Version, last.Value))
            return;
        var read = new Operation(OpCode.GetData, path)
        {
            Invoked = asked,
            Returned = Tick(),
            Error = state == Absent ? ErrorCode.NoNode : ErrorCode.Ok,
            Value = state.Value,
            Stat = new Stat { Version = state.Version },
        };
        var steps = earlier.Append(read).Select(each => new Step(each, each, each.Invoked, EndOf(each)));
        if (new Linearizability(steps, EndOf).Check() is { } where)
            Assert.Fail($"no linear order of the operations on {path} fits the replies: {where}");
        _operations.Add(read);
    }

    private long Tick() => Interlocked.Increment(ref _clock);

    private static long EndOf(Operation operation) => operation.Returned ?? long.MaxValue;
}

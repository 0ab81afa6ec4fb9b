using Quoll.Client;
using Quoll.Protocol;
using Quoll.Simulator.Checks;

namespace Quoll.Simulator.Programs;

/// <summary>
/// Processes change a tree, often several znodes at once, and follow it by streams that overlap each other and single
/// watches. Between two resyncs, a stream must have exactly the events of the committed transactions, in order.
/// </summary>
internal sealed class StreamProgram(Simulation simulation) : IProgram
{
    private const string Root = "/streams";

    private readonly List<(WatchSubscription Stream, List<WatchEvent> Events)> _streams = [];

    public async Task RunAsync(SimProcess process, CancellationToken stop)
    {
        var wanted = new Queue<(string Path, WatchMode Mode)>(
        [
            (process.Number == 0 ? "/" : Root, WatchMode.PersistentRecursive), (Root, WatchMode.Persistent),
            ($"{Root}/1", WatchMode.PersistentRecursive), ($"{Root}/2", WatchMode.Persistent),
        ]);
        await process.RepeatAsync(async token =>
        {
            await process.PauseAsync(simulation.Between(100, 100_000), token).ConfigureAwait(false);
            if (wanted.TryPeek(out var next) && simulation.Chance(0.2))
            {
                _ = FollowAsync(await process.Client.WatchAsync(next.Path, next.Mode, token).ConfigureAwait(false));
                wanted.Dequeue();
            }

            if (simulation.Chance(0.05))
                process.LoseFrame(simulation.Random.Next(8));
            await ChangeAsync(process.Client, token).ConfigureAwait(false);
        }, stop).ConfigureAwait(false);
    }

    public void Verify(FinalTree tree)
    {
        var all = new List<WatchEvent>();
        var model = new Model
        {
            Report = simulation.Report,
            OnEvent = (zxid, type, path) => all.Add(new((WatchEventKind)type, path, zxid, ResyncReason.None)),
        };
        foreach (var zxid in simulation.Ledger.Committed)
            model.Apply(zxid, simulation.Ledger.Entries[zxid].Txn);
        foreach (var (stream, events) in _streams)
            Compare(events, all.FindAll(change => Concerns(stream, change)), $"the stream of {stream.Path}");
        var resumes = _streams.Sum(each => each.Events.Count(change => change.Kind == WatchEventKind.Resumed));
        var resyncs = _streams.Sum(each => each.Events.Count(change => change.Reason == ResyncReason.Reconnected));
        simulation.Say($"{all.Count} events, {resumes} resumes, {resyncs} resyncs");
        if (resumes == 0)
            simulation.Report("no stream has resumed: the run proves nothing");
    }

    private static bool Concerns(WatchSubscription stream, WatchEvent change) => stream.Mode == WatchMode.Persistent
        ? change.Path == stream.Path
        : change.Kind != WatchEventKind.ChildrenChanged
            && $"{change.Path}/".StartsWith($"{stream.Path.TrimEnd('/')}/", StringComparison.Ordinal);

    // After a resync, a stream may continue at any transaction. Its events narrow that down, also without zxids.
    private void Compare(List<WatchEvent> events, List<WatchEvent> expected, string name)
    {
        var starts = Enumerable.Range(0, expected.Count + 1).Where(at => ZxidAt(at - 1) != ZxidAt(at)).ToList();
        var places = starts;
        foreach (var change in events)
        {
            places = change.Kind switch
            {
                WatchEventKind.Resync => starts,
                WatchEventKind.Resumed =>
                    places.FindAll(at => ZxidAt(at - 1) <= change.Zxid && change.Zxid < ZxidAt(at)),
                _ => [.. places.Where(at => at < expected.Count && Fits(change, expected[at])).Select(at => at + 1)],
            };
            if (places is [])
            {
                simulation.Report($"{name} has a gap or a repetition before {change}");
                return;
            }
        }

        if (places[^1] < expected.Count)
            simulation.Report($"{name} ends before {expected[places[^1]]}");

        long ZxidAt(int at) => at < 0 ? 0 : at < expected.Count ? expected[at].Zxid : long.MaxValue;

        static bool Fits(WatchEvent change, WatchEvent due) => change == due || change == due with { Zxid = -1 };
    }

    private async Task FollowAsync(WatchSubscription stream)
    {
        var events = new List<WatchEvent>();
        stream.ReportsResumes = true;
        _streams.Add((stream, events));
        await foreach (var change in stream.WithCancellation(default).ConfigureAwait(false))
            events.Add(change);
    }

    // A session has one ephemeral, because the order in which several end is the leader's choice.
    private async Task ChangeAsync(ZooKeeperClient client, CancellationToken token)
    {
        var session = await client.GetSessionAsync(token).ConfigureAwait(false);
        var path = $"{Root}/{simulation.Random.Next(4)}";
        var (stat, watch) = await client.ExistsAndWatchAsync(path, token).ConfigureAwait(false);
        if (simulation.Chance(0.5))
            watch.Dispose();
        var transaction = simulation.Random.Next(6) switch
        {
            0 when stat is null => new Transaction().Create(Root),
            _ when stat is null => new Transaction().Create(path).Create($"{path}/x"),
            0 => new Transaction().Create($"{Root}/of-{session}", default, CreateMode.Ephemeral),
            1 => new Transaction().Delete($"{path}/x").Delete(path),
            2 => new Transaction().Set(path, default).Delete(path),
            _ => new Transaction().Set(path, default).Set($"{path}/x", default).Set(path, default),
        };
        if (client.Session == session)
            await client.CommitAsync(transaction, token).ConfigureAwait(false);
    }
}

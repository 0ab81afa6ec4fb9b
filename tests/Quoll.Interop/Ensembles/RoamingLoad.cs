using Quoll.Interop.Crash;
using Quoll.Interop.Servers;
using Quoll.Protocol;

namespace Quoll.Interop.Ensembles;

/// <summary>Clients that write, count, watch and move between the servers of an ensemble, and check all that they receive.</summary>
internal sealed class RoamingLoad : IAsyncDisposable
{
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(60);
    private readonly EnsembleRun _ensemble;
    private readonly List<Roamer> _roamers;
    private readonly List<Task> _tasks;
    private readonly CancellationTokenSource _stop = new();

    private RoamingLoad(
        EnsembleRun ensemble, Ledger ledger, int clients, int seed, Func<ServerProcess, bool>? excusesSkip)
    {
        _ensemble = ensemble;
        Ledger = ledger;
        var numbers = Enumerable.Range(0, clients);
        _roamers = [.. numbers.Select(number =>
            new Roamer(ensemble.Servers, ledger, number, new Random(seed + number)) { ExcusesSkip = excusesSkip })];
        _tasks = _roamers.ConvertAll(roamer => Task.Run(() => roamer.RunAsync(_stop.Token)));
    }

    public Ledger Ledger { get; }

    public string Summary =>
        $"{Ledger.Acknowledged} writes acknowledged, {_roamers.Sum(roamer => roamer.Moves)} sessions moved to another server, "
        + $"{_roamers.Sum(roamer => roamer.Expired)} sessions expired, {_roamers.Sum(roamer => roamer.Events)} events";

    public static async Task<RoamingLoad> BeginAsync(
        EnsembleRun ensemble, int clients, int seed = 1, Func<ServerProcess, bool>? excusesSkip = null)
    {
        var ledger = new Ledger();
        await CrashLoad.PrepareAsync(await ensemble.LeaderAsync(), ledger, clients);
        return new RoamingLoad(ensemble, ledger, clients, seed, excusesSkip);
    }

    /// <summary>Waits for <paramref name="count"/> more acknowledged writes. Throws the error that a client has found.</summary>
    public async Task UntilAcknowledgedAsync(int count)
    {
        var enough = Ledger.Await(count);
        await Deadline.UntilAsync(
            WaitTimeout, "enough acknowledged writes",
            () => Task.FromResult(Ledger.Acknowledged >= enough || _tasks.Exists(task => task.IsCompleted)), () => _ensemble.Output);
        foreach (var ended in _tasks.Where(task => task.IsCompleted))
            await ended;
    }

    /// <summary>Lets the clients stop writing, and does not wait.</summary>
    public void Stop() => _stop.Cancel();

    /// <summary>Stops the load, and checks that each server has everything that the clients have received.</summary>
    public async Task FinishAsync()
    {
        await _stop.CancelAsync();
        await Task.WhenAll(_tasks).WaitAsync(WaitTimeout, TestContext.Current.CancellationToken);
        await _ensemble.AgreeAsync();
        await Task.WhenAll(_roamers.Select(roamer => roamer.FinishAsync()));
        foreach (var server in _ensemble.Servers)
        {
            using var session = await RawSession.OpenAsync(server.EndPoint);
            Assert.Equal(ErrorCode.Ok, (await session.SyncAsync()).Error);

            // Includes the ephemerals of sessions that expired while no client used them.
            await Deadline.UntilAsync(
                WaitTimeout, "all ephemerals are gone with their sessions",
                async () => (await session.ChildrenAsync(Loader.Ephemerals)).Length == 0, () => _ensemble.Output);
            await CrashAudit.RunAsync(server.EndPoint, session, Ledger);
        }

        await _ensemble.AssertAllTheSameAsync();
        TestContext.Current.TestOutputHelper?.WriteLine(Summary);
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        _stop.Dispose();
    }
}

using System.Globalization;
using System.Text;
using Quoll.Client;
using Quoll.Recipes;

namespace Quoll.Simulator.Programs;

/// <summary>
/// Processes acquire a lock, and write a znode under it by fenced writes. Two processes never hold the lock at the same time, and no fenced
/// write follows one of a later holder. When all have stopped, the queue is empty, though all sessions are alive.
/// </summary>
internal sealed class LockProgram(Simulation simulation) : IProgram
{
    private readonly Holders _holders = new(simulation, "the lock");
    private long _token;
    private readonly Turns _turns = new();
    private int _written;

    public async Task RunAsync(SimProcess process, CancellationToken stop)
    {
        var client = process.Client;
        var mutex = new DistributedLock(client, "/locks/one", new LockOptions { Identity = $"{process.Number}" });
        while (!stop.IsCancellationRequested)
        {
            try
            {
                await client.TryCreateAsync("/data", "0"u8.ToArray(), cancellationToken: stop).ConfigureAwait(false);
                using var timeout = new CancellationTokenSource(TimeSpan.FromMilliseconds(simulation.Between(50, 20_000)), process);
                using var either = CancellationTokenSource.CreateLinkedTokenSource(stop, timeout.Token);
                var handle = await mutex.AcquireAsync(either.Token).ConfigureAwait(false);
                await using var _ = handle.ConfigureAwait(false);
                OnAcquired(process, handle);
                try
                {
                    await WorkAsync(process, handle, stop).ConfigureAwait(false);
                }
                finally
                {
                    _holders.Remove(handle);
                    simulation.Say($"process {process.Number} releases the lock, lost: {handle.IsLost}");
                }
            }
            catch (Exception e) when (e is ZooKeeperException or LockLostException or OperationCanceledException)
            {
                simulation.Say($"process {process.Number}: {e.Message}");
            }
        }
    }

    private async Task WorkAsync(SimProcess process, LockHandle handle, CancellationToken stop)
    {
        for (var i = simulation.Random.Next(4); i > 0 && !handle.IsLost; i--)
            await WriteAsync(process.Client, handle).ConfigureAwait(false);

        // Waits in steps, so that a process that is paused in one of them holds the lock for some more.
        for (var i = simulation.Chance(0.5) ? simulation.Random.Next(10) : 0; i > 0 && !handle.IsLost; i--)
            await process.PauseAsync(simulation.Between(1_000, 300_000), stop).ConfigureAwait(false);
    }

    public void Look() => _holders.Check();

    public void OnQuiet() => _turns.OnQuiet();

    public IEnumerable<string> Unsettled() => _turns.Missing("does not get the lock");

    public void Verify(FinalTree tree)
    {
        simulation.Say($"acquired {_turns.Count} times, written {_written} times");
        if (_turns.Count == 0 || _written == 0)
            simulation.Report($"the lock was acquired {_turns.Count} times, and written {_written} times: the run proves nothing");
        foreach (var left in tree.Children("/locks/one"))
            simulation.Report($"{left} is left in the queue after all processes stopped");
        var last = 0L;
        foreach (var value in tree.History("/data"))
        {
            var token = long.Parse(value.AsSpan(0, value.IndexOf(':', StringComparison.Ordinal)), CultureInfo.InvariantCulture);
            if (token < last)
                simulation.Report($"the holder with token {token} writes after the one with {last}");
            last = token;
        }
    }

    private async Task WriteAsync(ZooKeeperClient client, LockHandle handle)
    {
        var before = await client.GetAsync("/data").ConfigureAwait(false);
        var value = string.Create(CultureInfo.InvariantCulture, $"{handle.FencingToken}:{before.Stat.Version}");
        await handle.Fenced.SetAsync("/data", Encoding.UTF8.GetBytes(value)).ConfigureAwait(false);
        _written++;
    }

    private void OnAcquired(SimProcess process, LockHandle handle)
    {
        _turns.Add(process);
        simulation.Say($"process {process.Number} has the lock with {handle.Path}, session {handle.Session}");
        _holders.Add(process, handle, () => handle.IsLost);

        // After a pause, a process may receive a lock that it has already lost. Then the token is old.
        if (handle.FencingToken <= _token && !handle.IsLost)
            simulation.Report($"process {process.Number} has token {handle.FencingToken} after {_token}");
        _token = Math.Max(_token, handle.FencingToken);
    }
}

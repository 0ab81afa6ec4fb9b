using System.Diagnostics;
using Quoll.Client;
using Quoll.Interop.Crash;
using Quoll.Protocol;
using Quoll.Simulator.Checks;
using Quoll.Simulator.Clients;
using static Quoll.Interop.Recipes.Faults;

namespace Quoll.Interop.Ensembles;

/// <summary>Writes through Quoll's client library, so that the test also covers how the library reconnects.</summary>
internal sealed class ClientLoad : IDisposable
{
    private const string Counter = "/quolls-count";
    private const int AtOnce = 20;
    private readonly PeriodicTimer _pace = new(TimeSpan.FromMilliseconds(10));
    private readonly ZooKeeperClient _client;
    private readonly Task _writing;
    private volatile bool _isStopping;
    private volatile int _written;
    private TimeSpan _longestPause;

    private ClientLoad(ZooKeeperClient client, Func<ClientLoad, Task> write)
    {
        _client = client;
        _writing = write(this);
    }

    public LoadHistory History { get; } = new();

    /// <summary>Creates the empty znodes /n0, /n1 and so on. The connection may break.</summary>
    public static ClientLoad Creating(ZooKeeperClient client) => new(client, load => load.CreateManyAsync());

    /// <summary>Increments a counter, one request at a time. The connection may break.</summary>
    public static ClientLoad Counting(ZooKeeperClient client) => new(client, load => load.CountAsync());

    /// <summary>
    /// Increments a counter at full speed, with many requests in flight. No request may fail, so the expected versions
    /// prove that each ran once. They are not recorded, because the history would grow with the machine's speed.
    /// </summary>
    public static ClientLoad Pipelining(ZooKeeperClient client) => new(client, load => load.PipelineAsync());

    /// <summary>Waits for further confirmed writes. Throws if the load has failed.</summary>
    public async Task AssertGoesOnAsync()
    {
        var before = _written;
        await UntilAsync("further writes", () => _written > before + AtOnce || _writing.IsCompleted);
        if (_writing.IsCompleted)
            await _writing;
    }

    /// <summary>Stops a <see cref="Counting"/> load, checks its history, and returns a summary.</summary>
    public async Task<string> FinishAsync()
    {
        _isStopping = true;
        await _writing;
        await History.AssertExplainsAsync(async () =>
        {
            await _client.SyncAsync(Counter);
            var counter = await _client.GetAsync(Counter);
            return new() { [Counter] = new Register(counter.Stat.Version, Text(counter.Data)) };
        });
        return $"{_written} writes, the longest pause {_longestPause.TotalMilliseconds:0} ms";
    }

    public void Dispose()
    {
        _isStopping = true;
        _pace.Dispose();
    }

    private async Task CreateManyAsync()
    {
        for (var number = 0; await _pace.WaitForNextTickAsync(); number++)
        {
            try
            {
                await CreateAsync($"/n{number}");
                _written++;
            }
            catch (ConnectionLossException e)
            {
                TestContext.Current.TestOutputHelper?.WriteLine($"n{number} is not confirmed: {e.Message}");
            }
        }
    }

    private async Task CountAsync()
    {
        await CreateAsync(Counter);
        var pause = Stopwatch.StartNew();
        while (!_isStopping && await _pace.WaitForNextTickAsync())
        {
            try
            {
                await IncrementAsync(_written);
                _written++;
                _longestPause = pause.Elapsed > _longestPause ? pause.Elapsed : _longestPause;
                pause.Restart();
            }
            catch (ZooKeeperException e) when (e is ConnectionLossException or RequestTimeoutException)
            {
                // The server may have executed the write, or not.
                _written = (await _client.GetAsync(Counter)).Stat.Version;
            }
        }
    }

    private async Task PipelineAsync()
    {
        await CreateAsync(Counter);
        for (; !_isStopping; _written += AtOnce)
        {
            var versions = Enumerable.Range(_written, AtOnce);
            await Task.WhenAll(versions.Select(version => _client.SetAsync(Counter, "x", version).AsTask()));
        }
    }

    private async Task CreateAsync(string path)
    {
        var create = History.Begin(new Operation(OpCode.Create, path) { Value = "" });
        await _client.CreateAsync(path);
        History.End(create);
    }

    private async Task IncrementAsync(int version)
    {
        var set = History.Begin(new Operation(OpCode.SetData, Counter) { Value = $"{version + 1}", Version = version });
        Assert.Equal(version + 1, (await _client.SetAsync(Counter, set.Value!, version)).Version);
        History.End(set);
    }
}

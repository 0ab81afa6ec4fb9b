using System.Collections.Concurrent;
using System.Net;
using Quoll.Interop.Crash;
using Quoll.Interop.Servers;
using Quoll.Protocol;
using Quoll.Simulator.Clients;

namespace Quoll.Interop.Members;

/// <summary>A client for each server, which writes whenever that server serves. So two leaders would both confirm writes.</summary>
internal sealed class Scribes : IAsyncDisposable
{
    public static readonly SessionWaitTimeout WaitTimeout = new(TimeSpan.FromSeconds(5), TimeSpan.FromSeconds(20));
    private static readonly TimeSpan Pace = TimeSpan.FromMilliseconds(40);

    private readonly Site _site;
    private readonly ConcurrentQueue<string> _confirmed = new();
    private readonly CancellationTokenSource _stop = new();
    private readonly List<Task> _tasks = [];
    private LoadHistory _history = new();
    private int _attempts;
    private int _busy;
    private volatile bool _arePaused;

    public Scribes(Site site, params int[] numbers)
    {
        _site = site;
        Array.ForEach(numbers, Add);
    }

    /// <summary>The clients begin no further writes.</summary>
    public bool ArePaused { get => _arePaused; set => _arePaused = value; }

    /// <summary>Pauses the clients, and returns when these servers have all that they have written.</summary>
    public async Task PauseAsync(params int[] numbers)
    {
        ArePaused = true;
        Interlocked.MemoryBarrier();
        await Deadline.UntilAsync(TimeSpan.FromSeconds(60), "the last writes", () => Task.FromResult(Volatile.Read(ref _busy) == 0));
        foreach (var number in numbers)
            await _site.NamesAsync(number);
    }

    public void Add(int number)
    {
        var at = _site[number].EndPoint;
        _tasks.Add(Task.Run(() => RunAsync(at)));
    }

    /// <summary>Waits until more writes are confirmed.</summary>
    public Task UntilConfirmedAsync()
    {
        var enough = _confirmed.Count + 5;
        return Deadline.UntilAsync(TimeSpan.FromSeconds(60), "confirmed writes", () => Task.FromResult(_confirmed.Count >= enough));
    }

    /// <summary>Returns the names that were confirmed so far, and no longer expects them on the servers.</summary>
    public List<string> TakeConfirmed()
    {
        _history = new LoadHistory();
        var names = new List<string>();
        while (_confirmed.TryDequeue(out var name))
            names.Add(name);
        return names;
    }

    /// <summary>Stops the clients. These servers must have one leader, and all writes that any server has confirmed.</summary>
    public async Task FinishAsync(params int[] numbers)
    {
        await _site.UntilServingAsync(numbers);
        await UntilConfirmedAsync();
        await _stop.CancelAsync();
        await Task.WhenAll(_tasks);
        if (numbers.Length > 1)
            await _site.LeaderLastAsync(numbers);
        foreach (var number in numbers)
        {
            await _history.AssertExplainsNamesAsync(async () =>
                (await _site.NamesAsync(number)).Where(name => name.StartsWith("write-", StringComparison.Ordinal)));
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        _stop.Dispose();
    }

    private async Task RunAsync(IPEndPoint at)
    {
        using var pace = new PeriodicTimer(Pace);
        RawSession? session = null;
        while (!_stop.IsCancellationRequested && await pace.WaitForNextTickAsync())
        {
            Interlocked.Increment(ref _busy);
            try
            {
                if (ArePaused)
                    continue;
                session ??= await RawSession.OpenAsync(at, WaitTimeout);
                var name = $"write-{Interlocked.Increment(ref _attempts)}";
                var create = _history.Begin(new Operation(OpCode.Create, $"/{name}") { Value = "" });
                var reply = await session.CreateAsync($"/{name}", "");
                RawSession.ThrowIfGone(reply);
                Assert.Equal(ErrorCode.Ok, reply.Error);
                _history.End(create);
                _confirmed.Enqueue(name);
            }
            catch (IOException)
            {
                // The server does not serve now.
                session?.Dispose();
                session = null;
            }
            finally
            {
                Interlocked.Decrement(ref _busy);
            }
        }

        session?.Dispose();
    }
}

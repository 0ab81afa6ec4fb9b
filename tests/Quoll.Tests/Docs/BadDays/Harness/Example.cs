using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Quoll.Client;
using Quoll.Testing;
using Quoll.Tests.Testing;

namespace Quoll.Tests.Docs.BadDays;

/// <summary>
/// Runs an example of the manual on each <see cref="BadDay"/>. A derived class has the page's code in
/// <see cref="RunAsync"/>, and the page's statements about its failures in <see cref="On"/>.
/// </summary>
/// <remarks>
/// Hosts run a part of their code on the thread pool, where the test's clock does not wait for it. So the test moves
/// the clock until a condition holds, and never asserts that something has happened within a time of that clock.
/// </remarks>
public abstract class Example : IAsyncLifetime
{
    private static readonly TimeSpan Step = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan OutageTime = TimeSpan.FromMinutes(3);
    private static readonly TimeSpan MinPause = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan RealTimeLimit = TimeSpan.FromMinutes(2);
    private readonly ConcurrentQueue<long> _sessions = [];
    private readonly CancellationTokenSource _stop = new();
    private TestEnsemble _zk = null!;
    private Task _running = null!;
    private int _runsBeforeFault;

    protected Example() => Work = new ExampleWork(Clock);

    public static TheoryData<BadDay> Days => [.. Enum.GetValues<BadDay>()];

    protected TestClock Clock { get; } = new();

    protected ExampleWork Work { get; }

    protected BadDay Day { get; private set; }

    /// <summary>The client that the example receives.</summary>
    protected ZooKeeperClient Client { get; private set; } = null!;

    /// <summary>The client of the test, and of the other programs that the example works with.</summary>
    protected ZooKeeperClient Other { get; private set; } = null!;

    public async ValueTask InitializeAsync()
    {
        var options = new TestEnsembleOptions { TimeProvider = Clock, TickTime = TimeSpan.FromSeconds(2), Log = Note };
        _zk = await Ensembles.StartAsync(options);
        Other = _zk.CreateClient();
        await Other.GetSessionAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        var closed = Task.WhenAll(Client.DisposeAsync().AsTask(), Other.DisposeAsync().AsTask());
        await UntilAsync("the clients are closed", () => closed.IsCompleted);
        await _zk.DisposeAsync();
        _stop.Dispose();
        GC.SuppressFinalize(this);
    }

    [Theory]
    [MemberData(nameof(Days))]
    public async Task The_example_goes_on_or_does_what_its_page_says(BadDay day)
    {
        Day = day;
        await StartAsync();
        await CauseFaultAsync();

        if (On(day) == Reaction.GoesOn)
        {
            await StartServerAsync();
            await ProvokeAsync();
            await ExpectWorkAsync();
            await UntilAsync("the failure is logged", () => !Work.HasUnloggedFailure);
            await ExpectEndAsync(await FinishAsync());
        }
        else
        {
            if (day == BadDay.FailingWork)
                await ProvokeAsync();
            await ExpectEndAsync(On(day));
            await StartServerAsync();
        }

        Assert.False(Work.IsRunning, "The work has outlived the example.");
        Assert.False(Work.HasOverlapped, "The work ran twice at once.");
        Assert.All(Work.PausesBetweenFailures, pause => Assert.True(pause >= MinPause, $"A retry came after {pause}."));
        await UntilAsync("the example has released its znodes", async () => !(await ListAsync()).Exists(IsHeld));
    }

    /// <summary>The code of the page.</summary>
    protected abstract Task RunAsync(ZooKeeperClient client, CancellationToken stop);

    /// <summary>The reaction that the page describes. Without one, the example must go on until a stop.</summary>
    protected virtual Reaction On(BadDay day) =>
        day is BadDay.Stop or BadDay.StopWithoutServers ? Reaction.IsCancelled : Reaction.GoesOn;

    /// <summary>Stores what must exist before the example starts.</summary>
    protected virtual Task ArrangeAsync() => Task.CompletedTask;

    /// <summary>Gives the example something new to do. This is called before a fault, and again after it.</summary>
    protected virtual Task ProvokeAsync() => Task.CompletedTask;

    /// <summary>True if the example does its job. By default, its work runs, and has begun after the fault.</summary>
    protected virtual Task<bool> IsWorkingAsync() => Task.FromResult(Work.IsRunning && Work.Runs > _runsBeforeFault);

    /// <summary>Brings an example that has gone on to its end, and returns how it must end.</summary>
    protected virtual async Task<Reaction> FinishAsync()
    {
        await _stop.CancelAsync();
        return Reaction.IsCancelled;
    }

    /// <summary>Stands in for the rest of a program that only keeps what the example has set up.</summary>
    protected static Task IdleAsync(CancellationToken stop) => new TaskCompletionSource().Task.WaitAsync(stop);

    /// <summary>Gives a host the example's client, clock and log.</summary>
    protected T Prepare<T>(T builder)
        where T : IHostApplicationBuilder
    {
        builder.Configuration["ZooKeeper:ConnectionString"] = _zk.ConnectionString;
        builder.Services.AddSingleton(Client).AddSingleton<TimeProvider>(Clock);
        builder.Services.AddSingleton(Work).AddSingleton<ILoggerFactory>(Work);
        return builder;
    }

    /// <summary>Runs a host. If the host stops by itself, as after an exception, the example returns.</summary>
    protected static async Task RunHostAsync(IHost host, CancellationToken stop)
    {
        await host.RunAsync(stop);
        stop.ThrowIfCancellationRequested();
    }

    /// <summary>True if the current session of <see cref="Client"/> has an ephemeral znode below a path.</summary>
    protected async Task<bool> HasZnodeBelowAsync(string path) => (await ListAsync()).Exists(znode =>
        znode.Owner == Client.Session?.Id && znode.Path.StartsWith(path + "/", StringComparison.Ordinal));

    private async Task StartAsync()
    {
        await ArrangeAsync();
        if (Day is BadDay.EarlyStart or BadDay.StopWithoutServers)
            await _zk.Servers[0].CrashAsync();
        Work.PlannedFailures = Day == BadDay.FailingWork ? 3 : 0;
        Client = _zk.CreateClient(options => options with { LoggerFactory = Work });
        _running = RunAsync(Client, _stop.Token);
        if (Day is BadDay.EarlyStart or BadDay.StopWithoutServers or BadDay.FailingWork)
            return;
        await ProvokeAsync();
        await ExpectWorkAsync();
        _runsBeforeFault = Work.Runs;
    }

    private async Task CauseFaultAsync()
    {
        switch (Day)
        {
            case BadDay.EarlyStart or BadDay.Outage:
                await _zk.Servers[0].CrashAsync();
                Clock.Advance(OutageTime);
                break;
            case BadDay.Expiry:
                foreach (var session in _sessions.Where(id => id != Other.Session!.Id).ToList())
                    await _zk.ExpireSessionAsync(session);
                break;
            case BadDay.DeletedPath:
                await UntilAsync("all znodes are deleted", TryDeleteAllAsync);
                break;
            case BadDay.Stop or BadDay.StopWithoutServers:
                Clock.Advance(Step);
                await _stop.CancelAsync();
                break;
        }
    }

    private async Task StartServerAsync()
    {
        Clock.Advance(TimeSpan.Zero);
        await _zk.Servers[0].StartAsync();
        await UntilAsync("the test is connected", () => Other.State.State == ConnectionState.Connected);
    }

    private async Task ExpectWorkAsync()
    {
        await UntilAsync("the example works", async () => _running.IsCompleted || await IsWorkingAsync());
        if (_running.IsCompleted)
            await ExpectEndAsync(Reaction.GoesOn);
    }

    private async Task ExpectEndAsync(Reaction expected)
    {
        await UntilAsync($"the example {expected.Description}", () => _running.IsCompleted);
        var failure = await Record.ExceptionAsync(() => _running);
        var actual = Reaction.Of(failure);
        Assert.True(
            actual == expected, $"The example {actual.Description}. Expected: {expected.Description}. {failure}");
    }

    // One transaction, so that the example cannot restore a znode halfway through.
    private async Task<bool> TryDeleteAllAsync()
    {
        var deletions = new Transaction();
        (await ListAsync()).ForEach(znode => deletions.Delete(znode.Path));
        try
        {
            await Other.CommitAsync(deletions);
            return true;
        }
        catch (TransactionFailedException)
        {
            // The example has changed the tree since the listing.
            return false;
        }
    }

    // Lists children before their parents, with the sessions of the ephemeral znodes.
    private async Task<List<(string Path, long Owner)>> ListAsync(string parent = "/")
    {
        var znodes = new List<(string Path, long Owner)>();
        var names = (await Other.TryGetChildrenAsync(parent))?.Names ?? [];
        foreach (var path in names.Select(name => $"{parent.TrimEnd('/')}/{name}").Where(path => path != "/zookeeper"))
        {
            znodes.AddRange(await ListAsync(path));
            if (await Other.ExistsAsync(path) is { } stat)
                znodes.Add((path, stat.EphemeralOwner));
        }

        return znodes;
    }

    // A receipt blocks nobody, and stays for the session's next update.
    private bool IsHeld((string Path, long Owner) znode) =>
        znode.Owner != 0 && znode.Owner != Other.Session!.Id
        && !znode.Path.Contains("/receipt-", StringComparison.Ordinal);

    private Task UntilAsync(string what, Func<bool> holds) => UntilAsync(what, () => Task.FromResult(holds()));

    private async Task UntilAsync(string what, Func<Task<bool>> holds)
    {
        using var limit = new CancellationTokenSource(RealTimeLimit);
        while (!await holds().WaitAsync(RealTimeLimit))
        {
            if (limit.IsCancellationRequested)
                Assert.Fail($"Timed out waiting until {what}. The example's log:\n{Work.LogText}");
            Clock.Advance(Step);
            await Task.Yield();
        }
    }

    // Some examples create clients of their own, whose sessions only the server knows.
    private void Note(string line)
    {
        if (line.Split(' ') is [_, _, "SessionCreated", var id, ..])
            _sessions.Enqueue(Convert.ToInt64(id, 16));
    }
}

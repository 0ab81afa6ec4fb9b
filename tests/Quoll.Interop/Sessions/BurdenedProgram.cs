using System.Diagnostics;
using System.Diagnostics.Metrics;
using Quoll.Client;
using Quoll.Client.Session;
using Quoll.Protocol;
using Quoll.Recipes;

namespace Quoll.Interop.Sessions;

/// <summary>Runs in its own process: holds a lock while it blocks its thread pool, or lacks memory.</summary>
#pragma warning disable CA1001 // The process ends with the scene, and a blocked pool could not close the client.
internal sealed class BurdenedProgram
#pragma warning restore CA1001
{
    /// <summary>The argument that starts this program instead of the tests.</summary>
    public const string Verb = "burden-a-client";

    /// <summary>The scene <see cref="LoseLease"/>, with a clock whose timers need the pool.</summary>
    public const string OwnClock = nameof(OwnClock);

    /// <summary>The scene <see cref="PileUpReplies"/>, with reads that set watches.</summary>
    public const string WithWatches = nameof(WithWatches);

    public const int LargeWrites = 20;

    private const int BlockedItems = 2000;
    private readonly TaskCompletionSource _released = new();
    private readonly ZooKeeperClient _client;
    private readonly LockHandle _held;
    private readonly int _usualThreads = MinThreads();

    private BurdenedProgram(ZooKeeperClientOptions options)
    {
        _client = new ZooKeeperClient(options);
        _held = new DistributedLock(_client, "/lock").AcquireAsync().AsTask().Result;
    }

    private WaitHandle Released => ((IAsyncResult)_released.Task).AsyncWaitHandle;

    /// <summary>The main thread runs the scene, and waits only by blocking.</summary>
    public static int Run(string scene, string address, string[] tlsFiles)
    {
        var (seconds, play) = scene switch
        {
            nameof(Resume) => (120, (Action<BurdenedProgram>)(program => program.Resume())),
            nameof(PileUpReplies) => (18, program => program.PileUpReplies(withWatches: false)),
            WithWatches => (18, program => program.PileUpReplies(withWatches: true)),
            nameof(LoseManyLeases) => (12, program => program.LoseManyLeases()),
            nameof(Close) => (120, program => program.Close()),
            nameof(FailInListeners) => (120, program => program.FailInListeners()),
            nameof(LoseLease) or OwnClock => (12, program => program.LoseLease()),
            nameof(JamCallbacks) => (4, program => program.JamCallbacks()),
            _ => (120, program => program.ReadTooMuch()),
        };
        var program = new BurdenedProgram(new ZooKeeperClientOptions
        {
            ConnectionString = address,
            SessionTimeout = TimeSpan.FromSeconds(seconds),
            RequestTimeout = TimeSpan.FromMinutes(2),

            // On a slow machine, thousands of callbacks need more than the default.
            LeaseMargin = scene is nameof(LoseLease) or OwnClock ? TimeSpan.FromSeconds(5) : null,
            TimeProvider = scene == OwnClock ? new PlainClock() : TimeProvider.System,
            Tls = tlsFiles is [var trust, var own] ? ZooKeeperClientOptions.TlsFromPemFiles(trust, own) : null,
        });
        play(program);
        Assert.Equal(program._usualThreads, MinThreads());
        return 0;
    }

    public void Resume()
    {
        var first = _client.State;
        BlockPool();
        SpinWait.SpinUntil(
            () => _client.State is { State: ConnectionState.Connected } now && !ReferenceEquals(now, first));
        Assert.Same(_held.Session, _client.Session);

        // These fill the socket.
        for (var i = 0; i < LargeWrites; i++)
            _ = _client.SetAsync("/data", new byte[900_000]).AsTask();
        Say("resumed");
        Console.ReadLine();
        Assert.False(_held.Lost.IsCancellationRequested);
    }

    public void PileUpReplies(bool withWatches)
    {
        _client.SetAsync("/data", new byte[100_000]).AsTask().Wait();
        BlockPool();
        var reads = Enumerable.Range(0, 400).Select(Task (_) =>
            withWatches ? _client.GetAndWatchAsync("/data").AsTask() : _client.GetAsync("/data").AsTask()).ToArray();

        // Only the answer to a ping, which follows all replies, can extend the lease that far.
        var (clock, session) = (Stopwatch.StartNew(), _held.Session);
        var wanted = session.Timeout + TimeSpan.FromSeconds(2);
        SpinWait.SpinUntil(() => clock.Elapsed + session.LeaseRemaining > wanted || _held.Lost.IsCancellationRequested);
        Assert.False(_held.Lost.IsCancellationRequested);

        _released.SetResult();
        Task.WhenAny(Task.WhenAll(reads)).Wait();
        Assert.InRange(reads.Count(read => read.IsCompletedSuccessfully), 150, 200);
        Assert.All(
            reads.Select(read => read.Exception?.InnerException).OfType<Exception>(),
            e => Assert.Equal(ErrorCode.ThrottledOp, Assert.IsType<ZooKeeperException>(e).Error));
        Assert.Equal(100_000, _client.GetAsync("/data").AsTask().Result.Data.Length);
    }

    public void LoseLease()
    {
        var session = _held.Session;
        HoldWithBlockingCallbacks(10, Timeout.InfiniteTimeSpan);
        CancellationToken[] tokens =
            [_held.Lost, session.Lease, session.Ended, .. Enumerable.Range(0, 4096).Select(_ => session.Hold().Lost)];
        var linked = Array.ConvertAll(tokens, token => CancellationTokenSource.CreateLinkedTokenSource(token));
        BlockPool();
        SpinWait.SpinUntil(() => Array.TrueForAll(linked, source => source.IsCancellationRequested));
    }

    // On an overloaded machine, each start of a thread takes most of a second. Here, no start ends at all.
    public void LoseManyLeases()
    {
        var clients = Enumerable.Range(0, 50).Select(_ => new ZooKeeperClient(_client.Options)).ToArray();
        var sessions = Array.ConvertAll(clients, client => client.GetSessionAsync().AsTask().Result);
        var linked = Array.ConvertAll(
            sessions, each => CancellationTokenSource.CreateLinkedTokenSource(each.Hold().Lost));
        using var listener = Listen(() => Released.WaitOne());
        OwnThread.Post(() => Released.WaitOne());
        BlockPool();

        SpinWait.SpinUntil(() => Array.TrueForAll(linked, source => source.IsCancellationRequested));
        SpinWait.SpinUntil(() => Array.TrueForAll(clients, client => client.State.State != ConnectionState.Connected));
        Say("lost");

        // Each client has kept its thread.
        SpinWait.SpinUntil(() => Array.TrueForAll(clients, client => client.State.State == ConnectionState.Connected));
    }

    public void Close()
    {
        BlockPool();
        _client.Dispose();
        Assert.Equal(ConnectionState.Closed, _client.State.State);
    }

    public void FailInListeners()
    {
        var failures = 0;
        using var listener = Listen(
            () => throw new InvalidOperationException($"{Interlocked.Increment(ref failures)}"));
        using (var client = new ZooKeeperClient(_client.Options))
        {
            client.GetSessionAsync().AsTask().Result.Hold().Lost.Register(() => throw new InvalidOperationException());
            client.ExistsAsync("/").AsTask().Wait();
        }

        // Two changes of the state, the request, and the callback.
        SpinWait.SpinUntil(() => Volatile.Read(ref failures) >= 4);
        _client.ExistsAsync("/").AsTask().Wait();
    }

    public void JamCallbacks()
    {
        // These callbacks would keep 64 threads busy for minutes.
        var tokens = HoldWithBlockingCallbacks(20_000, TimeSpan.FromSeconds(0.9));
        BlockPool();
        SpinWait.SpinUntil(() => tokens[^1].IsCancellationRequested);
        var names = Directory.GetDirectories("/proc/self/task").Select(NameOf);
        Assert.InRange(names.Count(name => name == "Quoll callbacks"), 0, 64);

        static string? NameOf(string thread)
        {
            try
            {
                return File.ReadAllText($"{thread}/comm").TrimEnd();
            }
            catch (IOException)
            {
                // The thread has ended.
                return null;
            }
        }
    }

    public void ReadTooMuch()
    {
        var failure = Assert.Throws<ZooKeeperException>(
            () => _client.GetChildrenAsync("/data").AsTask().GetAwaiter().GetResult());
        Assert.Contains("lacks the memory", failure.Message, StringComparison.Ordinal);
        _held.Fenced.SetAsync("/data", "still held"u8.ToArray()).AsTask().Wait();
    }

    private static MeterListener Listen(Action onMeasurement)
    {
        var listener = new MeterListener
        {
            InstrumentPublished = (instrument, own) =>
            {
                if (instrument.Meter.Name == Telemetry.Name)
                    own.EnableMeasurementEvents(instrument);
            },
        };
        listener.SetMeasurementEventCallback<long>((_, _, _, _) => onMeasurement());
        listener.SetMeasurementEventCallback<double>((_, _, _, _) => onMeasurement());
        listener.Start();
        return listener;
    }

    private static int MinThreads()
    {
        ThreadPool.GetMinThreads(out var least, out _);
        return least;
    }

    private static void Say(string step) => Console.WriteLine($"ok {step}");

    private CancellationToken[] HoldWithBlockingCallbacks(int count, TimeSpan each)
    {
        var tokens = Enumerable.Range(0, count).Select(_ => _held.Session.Hold().Lost).ToArray();

        // If the machine has stalled and the lease is over, Register runs the callback on this thread.
        var main = Thread.CurrentThread;
        foreach (var token in tokens)
            token.Register(() => _ = Thread.CurrentThread == main || Released.WaitOne(each));
        return tokens;
    }

    // The pool does not notice this kind of wait, and adds only about two threads a second.
    private void BlockPool()
    {
        for (var i = 0; i < BlockedItems; i++)
            ThreadPool.QueueUserWorkItem(_ => Released.WaitOne());
        Say("blocked");
    }

    private sealed class PlainClock : TimeProvider;
}

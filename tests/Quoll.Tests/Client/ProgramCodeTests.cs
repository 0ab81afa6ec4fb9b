using Microsoft.Extensions.Logging;
using Quoll.Client;
using Quoll.Recipes;
using Quoll.Testing;
using Quoll.Tests.Testing;

namespace Quoll.Tests.Client;

/// <summary>Callbacks, readers and loggers of the program that are slow, block or throw: they must not disturb anything else.</summary>
public sealed class ProgramCodeTests
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Each_lock_holder_learns_of_the_loss_though_callbacks_of_others_block_or_throw()
    {
        await using var zk = await Ensembles.StartAsync();
        await using var client = Connect(zk);
        using var release = new ManualResetEventSlim();
        var told = new List<Task>();
        for (var i = 0; i < 5; i++)
        {
            var held = await new DistributedLock(client, $"/locks/{i}").AcquireAsync(Token);
            if (i == 1)
                held.Lost.Register(() => release.Wait(Token));
            else if (i == 3)
                held.Lost.Register(() => throw new InvalidOperationException("a source that was disposed of, for example"));
            else
                told.Add(FiredAsync(held.Lost));
        }

        var session = await client.GetSessionAsync(Token);
        await zk.ExpireSessionAsync(session.Id, Token);

        await Task.WhenAll(told).WaitAsync(Timeout, Token);
        release.Set();
        await FiredAsync(session.Ended).WaitAsync(Timeout, Token);
        await client.ExistsAsync("/", Token);
    }

    [Fact]
    public async Task A_cache_is_updated_while_its_readers_block()
    {
        await using var zk = await Ensembles.StartAsync();
        await using var client = Connect(zk);
        await client.CreateAsync("/limit", "1"u8.ToArray(), cancellationToken: Token);
        await using var cache = new ZnodeCache(client, "/limit");
        using var end = new ManualResetEventSlim();
        var program = Task.Run(
            async () =>
            {
                await cache.Ready;
                end.Wait(Token);
            },
            Token);
        var blocked = new TaskCompletionSource();
        var observer = Task.Run(
            async () =>
            {
                await foreach (var _ in cache.ObserveAsync(Token))
                {
                    blocked.TrySetResult();
                    end.Wait(Token);
                    break;
                }
            },
            Token);
        await blocked.Task.WaitAsync(Timeout, Token);

        await client.SetAsync("/limit", "2"u8.ToArray(), cancellationToken: Token);

        await foreach (var znode in cache.ObserveAsync(Token))
        {
            if (znode!.Value.Data is [(byte)'2'])
                break;
        }

        end.Set();
        await Task.WhenAll(program, observer).WaitAsync(Timeout, Token);
    }

    [Fact]
    public async Task Readers_that_block_their_threads_share_the_lock()
    {
        await using var zk = await Ensembles.StartAsync();
        await using var client = Connect(zk);
        var files = new ReadWriteLock(client, "/files");
        await (await files.AcquireReadAsync(Token)).DisposeAsync();
        zk.Faults.DelayClients(TimeSpan.FromMilliseconds(5));
        using var all = new Barrier(4);

        var readers = Enumerable.Range(0, 4).Select(_ => Task.Run(
            async () =>
            {
                await using var held = await files.AcquireReadAsync(Token);
                Assert.True(all.SignalAndWait(Timeout, Token));
            },
            Token));

        await Task.WhenAll(readers);
    }

    [Fact]
    public async Task A_logger_that_hangs_or_throws_delays_no_request_and_lost_lines_are_counted()
    {
        await using var zk = await Ensembles.StartAsync();
        using var log = new Log();
        await using var client = Connect(zk, options => options with { LoggerFactory = log });
        await client.ExistsAsync("/", Token);
        log.Fails = true;
        zk.Faults.BreakClients(zk.Servers[0]);
        await client.ExistsAsync("/", Token);
        await log.UntilAsync(() => log.Failed > 0).WaitAsync(Timeout, Token);
        log.Fails = false;

        log.IsBlocked.Reset();
        zk.Faults.BreakClients(zk.Servers[0]);
        await client.ExistsAsync("/", Token).AsTask().WaitAsync(Timeout, Token);
        log.IsBlocked.Set();

        await log.UntilAsync(() => log.Lines.Any(line => line.EndsWith("log lines were lost", StringComparison.Ordinal)))
            .WaitAsync(Timeout, Token);
    }

    [Fact]
    public async Task A_custom_connection_may_fail_with_any_exception()
    {
        await using var zk = await Ensembles.StartAsync();
        var connections = 0;
        await using var client = Connect(zk, options => options with
        {
            Connect = async (host, port, cancellation) => Interlocked.Increment(ref connections) == 1
                ? new BrokenStream(await zk.ConnectAsync(host, port, cancellation))
                : await zk.ConnectAsync(host, port, cancellation),
        });

        await client.ExistsAsync("/", Token).AsTask().WaitAsync(Timeout, Token);

        Assert.Equal(2, connections);
    }

    private static Task FiredAsync(CancellationToken token)
    {
        var fired = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        token.Register(() => fired.TrySetResult());
        return fired.Task;
    }

    private static ZooKeeperClient Connect(TestEnsemble zk, Func<ZooKeeperClientOptions, ZooKeeperClientOptions>? configure = null)
    {
        var options = new ZooKeeperClientOptions { ConnectionString = zk.ConnectionString, Connect = zk.ConnectAsync };
        return new ZooKeeperClient(configure?.Invoke(options) ?? options);
    }

    /// <summary>Each read fails with an exception that no stream of the framework throws.</summary>
    private sealed class BrokenStream(Stream inner) : Stream
    {
        public override bool CanRead => true;

        public override bool CanSeek => false;

        public override bool CanWrite => true;

        public override long Length => 0;

        public override long Position { get; set; }

        public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
            throw new InvalidOperationException("The tunnel has collapsed.");

        public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default) =>
            inner.WriteAsync(buffer, cancellationToken);

        public override void Flush()
        {
        }

        public override int Read(byte[] buffer, int offset, int count) => 0;

        public override long Seek(long offset, SeekOrigin origin) => 0;

        public override void SetLength(long value)
        {
        }

        public override void Write(byte[] buffer, int offset, int count)
        {
        }

        protected override void Dispose(bool disposing)
        {
            inner.Dispose();
            base.Dispose(disposing);
        }
    }

    private sealed class Log : ILoggerFactory, ILogger
    {
        private readonly Lock _gate = new();
        private readonly List<(Func<bool> Condition, TaskCompletionSource Done)> _waiting = [];

        public ManualResetEventSlim IsBlocked { get; } = new(true);

        public bool Fails { get; set; }

        public int Failed { get; private set; }

        public List<string> Lines { get; } = [];

        public Task UntilAsync(Func<bool> condition)
        {
            var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            lock (_gate)
                _waiting.Add((condition, done));
            Look();
            return done.Task;
        }

        public ILogger CreateLogger(string categoryName) => this;

        public void AddProvider(ILoggerProvider provider)
        {
        }

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        void ILogger.Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            IsBlocked.Wait(Timeout);

            // Read once: the test changes it as soon as it hears of the failure.
            var fails = Fails;
            lock (_gate)
            {
                if (fails)
                    Failed++;
                else
                    Lines.Add(formatter(state, exception));
            }

            Look();
            if (fails)
                throw new IOException("No space left on device");
        }

        public void Dispose() => IsBlocked.Dispose();

        private void Look()
        {
            lock (_gate)
            {
                foreach (var (_, done) in _waiting.Where(waiting => waiting.Condition()))
                    done.TrySetResult();
            }
        }
    }
}

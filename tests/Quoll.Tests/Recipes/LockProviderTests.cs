using Medallion.Threading;
using Quoll.Client;
using Quoll.Recipes;
using Quoll.Testing;
using Quoll.Tests.Testing;
using Quoll.Threading;

namespace Quoll.Tests.Recipes;

public sealed class LockProviderTests : IAsyncLifetime
{
    private TestEnsemble _zk = null!;
    private ZooKeeperClient _client = null!;
    private ZooKeeperLockProvider _locks = null!;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        _zk = await Ensembles.StartAsync();
        _client = _zk.CreateClient();
        _locks = new ZooKeeperLockProvider(_client);
    }

    public async ValueTask DisposeAsync()
    {
        await _client.DisposeAsync();
        await _zk.DisposeAsync();
    }

    [Theory]
    [InlineData("report")]
    [InlineData("orders/7 ü")]
    [InlineData("..")]
    [InlineData("")]
    public async Task A_lock_has_one_holder_at_a_time(string name)
    {
        var theLock = _locks.CreateLock(name);
        Assert.Equal(name, theLock.Name);
        await using (await theLock.AcquireAsync(cancellationToken: Token))
        {
            Assert.Null(await _locks.CreateLock(name).TryAcquireAsync(cancellationToken: Token));
            await Assert.ThrowsAsync<TimeoutException>(async () => await theLock.AcquireAsync(TimeSpan.Zero, Token));
            await Assert.ThrowsAsync<ArgumentOutOfRangeException>(
                async () => await theLock.TryAcquireAsync(TimeSpan.FromSeconds(-5), Token));
        }

        await using var next = await theLock.TryAcquireAsync(Timeout.InfiniteTimeSpan, Token);
        Assert.NotNull(next);
    }

    [Fact]
    public async Task A_released_handle_still_has_its_token()
    {
        var report = _locks.CreateLock("report");
        var handle = await report.AcquireAsync(cancellationToken: Token);
        var lost = handle.HandleLostToken;
        await handle.DisposeAsync();

        Assert.Equal(lost, handle.HandleLostToken);
        Assert.False(lost.IsCancellationRequested);
    }

    [Fact]
    public void A_negative_timeout_throws_at_once()
    {
        var report = _locks.CreateLock("report");
        Assert.Throws<ArgumentOutOfRangeException>(() => report.AcquireAsync(-TimeSpan.FromDays(1), Token).AsTask().Id);
    }

    [Fact]
    public async Task The_recipe_at_the_same_path_excludes_the_lock()
    {
        await using var held = await new DistributedLock(_client, "/locks/report").AcquireAsync(Token);
        Assert.Null(await _locks.TryAcquireLockAsync("report", cancellationToken: Token));
    }

    [Fact]
    public async Task Readers_exclude_writers_only()
    {
        var files = _locks.CreateReaderWriterLock("files");
        await using (await files.AcquireReadLockAsync(cancellationToken: Token))
        {
            await using var second = await files.TryAcquireReadLockAsync(cancellationToken: Token);
            Assert.NotNull(second);
            Assert.Null(await files.TryAcquireWriteLockAsync(cancellationToken: Token));
        }

        await using var writer = await files.AcquireWriteLockAsync(cancellationToken: Token);
        Assert.Null(await files.TryAcquireReadLockAsync(cancellationToken: Token));
    }

    [Fact]
    public async Task A_semaphore_has_as_many_holders_as_it_says()
    {
        var printers = _locks.CreateSemaphore("printers", 2);
        Assert.Equal(2, printers.MaxCount);
        await using var first = await printers.AcquireAsync(cancellationToken: Token);
        await using var second = await printers.TryAcquireAsync(cancellationToken: Token);
        Assert.NotNull(second);
        Assert.Null(await printers.TryAcquireAsync(cancellationToken: Token));
    }

    [Fact]
    public async Task A_handle_tells_that_its_session_has_ended()
    {
        await using var held = await _locks.AcquireLockAsync("report", cancellationToken: Token);
        var lost = new TaskCompletionSource();
        using var onLoss = held.HandleLostToken.Register(lost.SetResult);
        await _zk.ExpireSessionAsync(_client.Session!.Id);
        await lost.Task.WaitAsync(Token);
    }
}

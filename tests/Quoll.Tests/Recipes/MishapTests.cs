using Quoll.Client;
using Quoll.Protocol;
using Quoll.Recipes;
using Quoll.Testing;
using Quoll.Tests.Testing;

namespace Quoll.Tests.Recipes;

/// <summary>Recipes with a filter that throws, an unreadable parent, a distant server, and a long outage.</summary>
public sealed class MishapTests : IAsyncLifetime
{
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(1);
    private readonly TestClock _clock = new();
    private TestEnsemble _zk = null!;

    public async ValueTask InitializeAsync() =>
        _zk = await Ensembles.StartAsync(new TestEnsembleOptions { TimeProvider = _clock });

    public ValueTask DisposeAsync() => _zk.DisposeAsync();

    [Theory]
    [InlineData(true, typeof(FormatException))]
    [InlineData(false, typeof(FormatException))]
    [InlineData(true, typeof(ObjectDisposedException))]
    [InlineData(false, typeof(ObjectDisposedException))]
    public async Task A_cache_ends_with_the_exception_of_its_filter(bool isRecursive, Type thrown)
    {
        await using var client = _zk.CreateClient();
        await client.CreateAsync("/workers");
        await using var cache = new TreeCache(client, "/workers", new TreeCacheOptions
        {
            UsesRecursiveWatch = isRecursive,
            Filter = path => path == "/workers" ? true : throw (Exception)Activator.CreateInstance(thrown, "it")!,
        });
        await cache.Ready;

        await client.CreateAsync("/workers/readme");

        Task[] readers =
            [cache.ObserveAsync().CountAsync().AsTask(), cache.ObserveSnapshotsAsync().CountAsync().AsTask()];
        await Assert.AllAsync(readers, reader => Assert.ThrowsAsync(thrown, () => reader.WaitAsync(Patience)));
        Assert.False(cache.IsFresh);
    }

    [Fact]
    public async Task Recipes_create_their_parents_below_a_znode_that_they_may_not_read()
    {
        await using var client = _zk.CreateClient();
        await client.CreateAsync("/tenants");
        await client.SetAclAsync("/tenants", [new AclEntry(Permissions.Create, "world", "anyone")]);

        await using var held = await new Quoll.Recipes.DistributedLock(client, "/tenants/a/lock").AcquireAsync();

        Assert.False(held.IsLost);
        Assert.Equal(1, await new DistributedCounter(client, "/tenants/b/count").AddAsync(1));
    }

    [Fact]
    public async Task A_short_wait_gets_a_free_lease_from_a_distant_server()
    {
        await using var client = _zk.CreateClient();
        await client.GetSessionAsync();
        _zk.Faults.DelayClients(TimeSpan.FromMilliseconds(20));

        var trying = new DistributedSemaphore(client, "/a/b", 3).TryAcquireAsync(TimeSpan.FromMilliseconds(5)).AsTask();
        _clock.Advance(TimeSpan.FromSeconds(1));
        _zk.Faults.Heal();
        _clock.Advance(TimeSpan.FromMilliseconds(100));

        await using var lease = await trying.WaitAsync(Patience);
        Assert.NotNull(lease);
    }

    [Fact]
    public async Task A_new_session_replaces_the_znode_of_the_old_one_in_one_transaction()
    {
        await using var client = _zk.CreateClient();
        await using var listed = await new ServiceRegistry(client, "/services")
            .RegisterAsync(new() { Name = "orders", Id = "a", Address = "10.0.0.7", Port = 80 });
        var (first, before) = (client.Session!, await client.GetAsync("/services/orders/a"));
        await _zk.Servers[0].CrashAsync();
        _clock.Advance(TimeSpan.FromMinutes(2));
        Assert.True(first.Ended.IsCancellationRequested);

        await _zk.Servers[0].StartAsync();
        _clock.Advance(TimeSpan.FromSeconds(10));

        // The other transaction has created the session.
        Assert.Equal(before.Stat.Czxid + 2, (await client.GetAsync("/services/orders/a")).Stat.Czxid);
    }
}

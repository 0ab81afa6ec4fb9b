using Quoll.Cli;
using Quoll.Client;
using Quoll.Client.Requests;
using Quoll.Protocol;
using Quoll.Recipes;
using Quoll.Recipes.Queues;
using Quoll.Testing;
using Quoll.Tests.Testing;

namespace Quoll.Tests.Recipes;

/// <summary>Whatever reads many large znodes has at most 4 MB under way, because pings wait behind them.</summary>
public sealed class LargeReadTests : IAsyncLifetime
{
    private const int Count = 16;
    private const int Size = 500_000;

    private TestEnsemble _zk = null!;
    private MeteredLine _line = null!;
    private ZooKeeperClient _client = null!;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        _zk = await Ensembles.StartAsync();
        _line = new MeteredLine(_zk, Size);
        _client = _zk.CreateClient(_line.Configure);
    }

    public async ValueTask DisposeAsync()
    {
        await _client.DisposeAsync();
        await _zk.DisposeAsync();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_cache_loads_and_follows_large_znodes_within_the_window(bool usesRecursiveWatch)
    {
        var paths = await CreateAsync();
        await using var cache = new TreeCache(_client, "/tree", new() { UsesRecursiveWatch = usesRecursiveWatch });
        await cache.Ready.WaitAsync(Token);
        Assert.Equal(Count + 1, cache.Snapshot.Count);

        await Task.WhenAll(paths.Select(path => _client.SetAsync(path, new byte[Size], -1, Token).AsTask()));
        await cache.ObserveSnapshotsAsync(Token)
            .FirstAsync(snapshot => paths.All(path => snapshot.Find(path)?.Stat.Version == 1), Token);

        AssertBounded();
    }

    [Fact]
    public async Task All_caches_of_a_client_share_one_window()
    {
        var paths = await CreateAsync();
        var tree = _client.WithRoot("/tree");
        var caches = Array.ConvertAll(paths, path => new ZnodeCache(tree.WithRoot(path["/tree".Length..]), "/"));

        await Task.WhenAll(caches.Select(cache => cache.Ready)).WaitAsync(Token);

        Assert.All(caches, cache => Assert.Equal(Size, cache.Current?.Data.Length));
        AssertBounded();
        await Task.WhenAll(caches.Select(cache => cache.DisposeAsync().AsTask()));
    }

    [Fact]
    public async Task Members_contenders_and_a_walk_share_it_too()
    {
        await CreateAsync();

        var members = new GroupMembership(_client, "/tree").GetMembersAsync(Token).AsTask();
        var contenders = new DistributedLock(_client, "/tree").GetContendersAsync(Token).AsTask();
        var walk = Subtree.WalkAsync(_client, "/tree", SubtreeParts.Data, Token).CountAsync(Token).AsTask();

        Assert.Equal((Count, Count, Count + 1), ((await members).Count, (await contenders).Count, await walk));
        AssertBounded();
    }

    [Fact]
    public async Task The_items_of_a_queue_are_listed_within_the_window()
    {
        var queue = new WorkQueue(_client, "/queue");
        for (var item = 0; item < Count; item++)
            await queue.EnqueueAsync(new byte[Size], null, Token);

        var items = new QueueRepairs(_client, "/queue").ListAsync(isDead: false, Token);

        Assert.Equal(Count, await items.CountAsync(Token));
        AssertBounded();
    }

    [Theory]
    [InlineData(4, 0)]
    [InlineData(5, 5)]
    public async Task At_most_four_znodes_are_read_without_their_sizes(int members, int stats)
    {
        await using var other = _zk.CreateClient();
        for (var member = 0; member < members; member++)
            await other.PutAsync($"/group/{member}", "", cancellationToken: Token);

        Assert.Equal(members, (await new GroupMembership(_client, "/group").GetMembersAsync(Token)).Count);

        Assert.Equal(stats, _line.Requests.Count(request => request == OpCode.Exists));
    }

    private async Task<string[]> CreateAsync()
    {
        await _client.CreateAsync("/tree", cancellationToken: Token);
        string[] paths = [.. Enumerable.Range(0, Count).Select(number => $"/tree/lock-{number:D10}")];
        foreach (var path in paths)
            await _client.CreateAsync(path, new byte[Size], CreateMode.Ephemeral, Token);
        return paths;
    }

    private void AssertBounded() => Assert.InRange(_line.Peak, Size, ReadWindow.MaxBytes);
}

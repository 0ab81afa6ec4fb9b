using Quoll.Client;
using Quoll.Protocol;
using Quoll.Recipes;
using Quoll.Testing;
using Quoll.Tests.Testing;

namespace Quoll.Tests.Recipes;

/// <summary>Recipes wait for the contenders of any library, but not for other children of their path.</summary>
public sealed class ForeignContenderTests : IAsyncLifetime
{
    private readonly TestClock _clock = new();
    private TestEnsemble _zk = null!;
    private ZooKeeperClient _client = null!;
    private ZooKeeperClient _other = null!;

    public async ValueTask InitializeAsync()
    {
        _zk = await Ensembles.StartAsync(new TestEnsembleOptions { TimeProvider = _clock });
        (_client, _other) = (_zk.CreateClient(), _zk.CreateClient());
        await _other.CreateAsync("/a");
    }

    public async ValueTask DisposeAsync()
    {
        await _client.DisposeAsync();
        await _other.DisposeAsync();
        await _zk.DisposeAsync();
    }

    [Theory]
    [InlineData("x-72057594037927936-")]
    [InlineData("n_")]
    [InlineData("")]
    [InlineData("_c_5f0c-lock-")]
    [InlineData("5f0c__lock__")]
    public async Task Each_recipe_waits_for_an_earlier_contender(string prefix)
    {
        foreach (var (queue, acquire) in Recipes())
        {
            await _other.TryCreateAsync(queue);
            var first = await _other.CreateAsync($"{queue}/{prefix}", default, CreateMode.EphemeralSequential);
            var waiting = acquire(default).AsTask();
            _clock.Advance(TimeSpan.FromSeconds(1));
            await _other.CreateAsync($"{queue}/{prefix}", default, CreateMode.EphemeralSequential);

            Assert.False(waiting.IsCompleted);
            var election = new LeaderElection(_client, queue);
            Assert.Equal(first.Path, (await election.GetLeaderAsync())?.Path);
            Assert.Equal([true, false, false], (await election.GetCandidatesAsync()).Select(one => one.IsHolder));

            await _other.DeleteAsync(first.Path);
            _clock.Advance(TimeSpan.FromSeconds(1));
            await (await waiting.WaitAsync(TimeSpan.FromSeconds(30))).DisposeAsync();
            await _other.DeleteRecursiveAsync(queue);
        }
    }

    [Fact]
    public async Task A_leader_can_take_a_lock_on_its_elections_path()
    {
        var (election, theLock) = (new LeaderElection(_client, "/a"), new DistributedLock(_client, "/a"));
        await using var leadership = await election.CampaignAsync();

        await using var held = await theLock.AcquireAsync().AsTask().WaitAsync(TimeSpan.FromSeconds(30));

        Assert.Equal(held.Path, Assert.Single(await theLock.GetContendersAsync()).Path);
        Assert.Equal(leadership.Path, (await election.GetLeaderAsync())?.Path);
    }

    [Fact]
    public async Task Data_members_and_nested_locks_do_not_block()
    {
        foreach (var (queue, acquire) in Recipes())
        {
            await using var nested = await new DistributedLock(_other, $"{queue}/0000000000").AcquireAsync();
            await _other.CreateAsync($"{queue}/item-", default, CreateMode.PersistentSequential);
            await _other.TryCreateAsync($"{queue}/host-123456789", default, CreateMode.Ephemeral);

            await using var held = await acquire(default).AsTask().WaitAsync(TimeSpan.FromSeconds(30));

            Assert.Equal(held.Path, (await new LeaderElection(_client, queue).GetLeaderAsync())?.Path);
            Assert.Single(await new LeaderElection(_client, queue).GetCandidatesAsync());
        }
    }

    [Fact]
    public async Task An_unreadable_contender_is_not_overtaken()
    {
        await _other.AddAuthAsync(Credential.Digest("bob", "secret"));
        var hidden = new CreateOptions { Mode = CreateMode.EphemeralSequential, Acl = AclEntry.Creator };
        await _other.CreateAsync("/a/n_", default, hidden);

        await Assert.ThrowsAsync<NoAuthException>(async () => await new DistributedLock(_client, "/a").AcquireAsync());

        _clock.Advance(TimeSpan.FromSeconds(1));
        Assert.Single((await _other.GetChildrenAsync("/a")).Names);
    }

    private (string Queue, Func<CancellationToken, ValueTask<LockHandle>> Acquire)[] Recipes() =>
    [
        ("/lock", new DistributedLock(_client, "/lock").AcquireAsync),
        ("/read", new ReadWriteLock(_client, "/read").AcquireReadAsync),
        ("/write", new ReadWriteLock(_client, "/write").AcquireWriteAsync),
        ("/leader", new LeaderElection(_client, "/leader").CampaignAsync),
        ("/a/leases", new DistributedSemaphore(_client, "/a", 1).AcquireAsync),
    ];
}

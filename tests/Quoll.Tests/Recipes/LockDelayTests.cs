using Quoll.Client;
using Quoll.Recipes;
using Quoll.Testing;
using Quoll.Tests.Testing;

namespace Quoll.Tests.Recipes;

/// <summary>The number of round trips that a lock needs. The clock moves only when a test moves it.</summary>
public sealed class LockDelayTests
{
    private static readonly TimeSpan OneWay = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);
    private readonly TestClock _clock = new();

    [Fact]
    public async Task A_free_lock_is_acquired_and_released_in_one_round_trip_each()
    {
        await using var zk = await StartAsync();
        await using var client = zk.CreateClient();
        var theLock = new DistributedLock(client, "/lock");
        await (await theLock.AcquireAsync(Token)).DisposeAsync();
        zk.Faults.DelayClients(OneWay);

        var acquiring = theLock.AcquireAsync(Token).AsTask();
        _clock.Advance(2 * OneWay);
        var held = await acquiring.WaitAsync(Timeout, Token);

        var releasing = held.DisposeAsync().AsTask();
        _clock.Advance(2 * OneWay);
        await releasing.WaitAsync(Timeout, Token);
        EndDelays(zk);
    }

    [Fact]
    public async Task A_free_lease_of_a_semaphore_takes_two_round_trips_and_seven_requests()
    {
        await using var zk = await StartAsync();
        await using var client = zk.CreateClient();
        var semaphore = new DistributedSemaphore(client, "/slots", 3);
        await using var first = await semaphore.AcquireAsync(Token);
        _clock.Advance(TimeSpan.Zero);
        var before = zk.Faults.Messages;
        zk.Faults.DelayClients(OneWay);

        var acquiring = semaphore.AcquireAsync(Token).AsTask();
        _clock.Advance(4 * OneWay);
        await using var second = await acquiring.WaitAsync(Timeout, Token);

        EndDelays(zk);
        Assert.Equal(2 * 7, zk.Faults.Messages - before);
    }

    [Fact]
    public async Task The_next_contender_holds_the_lock_as_soon_as_it_learns_of_the_release()
    {
        await using var zk = await StartAsync();
        await using var first = zk.CreateClient();
        await using var second = zk.CreateClient();
        var held = await new DistributedLock(first, "/lock").AcquireAsync(Token);
        var waiting = await QueueAsync(second, 2);
        zk.Faults.DelayClients(OneWay);

        var releasing = held.DisposeAsync().AsTask();
        _clock.Advance(OneWay);
        Assert.False(waiting.IsCompleted);
        _clock.Advance(OneWay);
        var got = await waiting.WaitAsync(Timeout, Token);
        Assert.False(got.IsLost);
        await releasing.WaitAsync(Timeout, Token);
        EndDelays(zk);
        await got.DisposeAsync();
    }

    [Theory]
    [InlineData("lock", 3, 1)]
    [InlineData("lock", 30, 1)]
    [InlineData("leader", 10, 1)]
    [InlineData("lease", 10, 2)]
    public async Task Each_handover_in_a_line_takes_a_fixed_number_of_round_trips(string kind, int waiters, int trips)
    {
        await using var zk = await StartAsync();
        var clients = Enumerable.Range(0, waiters + 1).Select(_ => zk.CreateClient()).ToList();
        var held = await AcquireAsync(clients[0], kind);
        var turns = new List<Task>();
        var holds = 0;
        foreach (var client in clients.Skip(1))
        {
            // A client's first create below a parent costs one more round trip.
            await client.GetNewAclAsync("/lock/leases/first", Token);
            turns.Add(UseAsync(client));
            _clock.Advance(TimeSpan.Zero);
        }

        zk.Faults.DelayClients(OneWay);
        turns.Add(held.DisposeAsync().AsTask());
        for (var handovers = 1; handovers <= waiters; handovers++)
        {
            _clock.Advance(trips * 2 * OneWay);
            Assert.Equal(handovers, holds);
        }

        EndDelays(zk);
        await Task.WhenAll(turns).WaitAsync(Timeout, Token);
        foreach (var client in clients)
            await client.DisposeAsync();

        async Task UseAsync(ZooKeeperClient client)
        {
            var handle = await AcquireAsync(client, kind).ConfigureAwait(false);
            Interlocked.Increment(ref holds);
            await handle.DisposeAsync().ConfigureAwait(false);
        }
    }

    [Fact]
    public async Task An_observer_sees_a_new_registration_after_two_round_trips()
    {
        await using var zk = await StartAsync();
        await using var member = zk.CreateClient();
        await using var observer = zk.CreateClient();
        await member.CreateAsync("/members", cancellationToken: Token);
        await using var cache = new TreeCache(observer, "/members");
        _clock.Advance(TimeSpan.Zero);
        Assert.Equal(1, cache.Snapshot.Count);
        zk.Faults.DelayClients(OneWay);

        await using var registration = new EphemeralRegistration(member, "/members/one", "here"u8.ToArray());
        _clock.Advance(4 * OneWay);
        var seen = cache.Snapshot.Count;

        EndDelays(zk);
        Assert.Equal(2, seen);
    }

    [Fact]
    public async Task A_contender_whose_znode_was_deleted_before_the_holders_does_not_get_the_lock()
    {
        await using var zk = await StartAsync();
        await using var first = zk.CreateClient();
        await using var second = zk.CreateClient();
        await using var third = zk.CreateClient();
        var held = await new DistributedLock(first, "/lock").AcquireAsync(Token);
        var next = await QueueAsync(second, 2);
        var last = await QueueAsync(third, 3);
        var contenders = await new DistributedLock(first, "/lock").GetContendersAsync(Token);

        // One transaction deletes both znodes, that of the waiting contender first.
        await first.CommitAsync(new Transaction().Delete(contenders[1].Path).Delete(contenders[0].Path), Token);
        await using (var got = await last.WaitAsync(Timeout, Token))
        {
            Assert.False(next.IsCompleted);
            var lost = new TaskCompletionSource();
            await using var registration = held.Lost.Register(lost.SetResult);
            await lost.Task.WaitAsync(Timeout, Token);
        }

        await (await next.WaitAsync(Timeout, Token)).DisposeAsync();
        await held.DisposeAsync();
    }

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private Task<TestEnsemble> StartAsync() => Ensembles.StartAsync(new TestEnsembleOptions { TimeProvider = _clock });

    private static ValueTask<LockHandle> AcquireAsync(ZooKeeperClient client, string kind) => kind switch
    {
        "lock" => new DistributedLock(client, "/lock").AcquireAsync(Token),
        "leader" => new LeaderElection(client, "/lock").CampaignAsync(Token),
        _ => new DistributedSemaphore(client, "/lock", 1).AcquireAsync(Token),
    };

    // Delivers the delayed messages. Later ones are not delayed.
    private void EndDelays(TestEnsemble zk)
    {
        zk.Faults.DelayClients(TimeSpan.Zero);
        _clock.Advance(2 * OneWay);
    }

    // Waits until the contender is in the queue, and has sent all its requests.
    private async Task<Task<LockHandle>> QueueAsync(ZooKeeperClient client, int position)
    {
        var theLock = new DistributedLock(client, "/lock");
        await client.GetSessionAsync(Token);
        var waiting = theLock.AcquireAsync(Token).AsTask();
        Assert.Equal(position, (await theLock.GetContendersAsync(Token)).Count);
        _clock.Advance(TimeSpan.Zero);
        return waiting;
    }
}

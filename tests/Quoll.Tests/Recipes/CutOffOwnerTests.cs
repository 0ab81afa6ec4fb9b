using System.Text;
using System.Threading.Channels;
using Quoll.Client;
using Quoll.Recipes;
using Quoll.Testing;
using Quoll.Tests.Testing;

namespace Quoll.Tests.Recipes;

/// <summary>The owner of a lock or of partitions loses its server. Only the test moves the clock.</summary>
public sealed class CutOffOwnerTests
{
    private static readonly TimeSpan SessionTimeout = TimeSpan.FromSeconds(4);
    private static readonly TimeSpan Step = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);
    private readonly TestClock _clock = new();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_holder_knows_that_it_lost_the_lock_before_the_next_one_gets_it_and_cannot_write(bool atLeader)
    {
        await using var zk = await Ensembles.StartAsync(new() { Servers = 3, TimeProvider = _clock });
        var server = zk.Servers.First(server => server.IsLeader == atLeader);
        await using var holder = Connect(zk, [server]);
        await using var other = Connect(zk, zk.Servers.Except([server]));
        await other.CreateAsync("/data", cancellationToken: Token);
        var held = await new DistributedLock(holder, "/lock").AcquireAsync(Token);
        await WriteAsync(held, "first");
        var waiting = new DistributedLock(other, "/lock").AcquireAsync(Token).AsTask();
        _clock.Advance(2 * SessionTimeout);
        Assert.False(held.IsLost);

        // The holder still reaches the old leader, but not a follower.
        if (atLeader)
            zk.Faults.Partition([server.Id - 1], [.. zk.Servers.Except([server]).Select(rest => rest.Id - 1)]);
        else
            zk.Faults.Isolate(server);
        AdvanceUntilFired(held.Lost);

        Assert.NotNull(await other.ExistsAsync(held.Path, Token));
        Assert.False(waiting.IsCompleted);
        _clock.Advance(3 * SessionTimeout);
        await using var next = await Within(waiting);
        Assert.True(next.FencingToken > held.FencingToken);
        await WriteAsync(next, "second");
        zk.Faults.Heal();
        _clock.Advance(3 * SessionTimeout);
        await Assert.ThrowsAsync<LockLostException>(() => WriteAsync(held, "too late"));
        await held.DisposeAsync();
        Assert.NotEqual(held.Session, await holder.GetSessionAsync(Token));
        Assert.Null(await new DistributedLock(holder, "/lock").TryAcquireAsync(cancellationToken: Token));
        Assert.Equal("second", (await other.GetAsync("/data", Token)).Text);
        Assert.False(next.Lost.IsCancellationRequested);
    }

    [Fact]
    public async Task A_member_without_a_server_knows_that_its_partitions_are_lost_before_another_owns_them()
    {
        await using var zk = await Ensembles.StartAsync(new() { Servers = 3, TimeProvider = _clock });
        var server = zk.Servers.First(server => !server.IsLeader);
        await using var one = Connect(zk, [server]);
        await using var two = Connect(zk, zk.Servers.Except([server]));
        var group = new PartitionGroup(two, "/work", 6);
        await using var first = await new PartitionGroup(one, "/work", 6).JoinAsync("a", Token);
        await using var ofFirst = first.TakeAsync(Token).GetAsyncEnumerator(Token);
        var all = await TakeAsync(ofFirst, 6);
        await using var second = await group.JoinAsync("b", Token);
        await using var ofSecond = second.TakeAsync(Token).GetAsyncEnumerator(Token);
        var given = await ReleaseRevokedAsync(all, 3);
        var own = await TakeOverAsync(ofSecond, given);
        PartitionLease[] kept = [.. all.Except(given)];

        zk.Faults.Isolate(server);
        var takingOver = TakeOverAsync(ofSecond, kept);
        foreach (var lease in kept)
            AdvanceUntilFired(lease.Lost);

        await AssertSharesAsync(group, 3, 3);
        Assert.False(takingOver.IsCompleted);
        _clock.Advance(3 * SessionTimeout);
        own = [.. own, .. await takingOver];
        await AssertSharesAsync(group, 6);
        foreach (var lease in kept)
            await lease.DisposeAsync();

        zk.Faults.Heal();
        _clock.Advance(3 * SessionTimeout);
        given = await ReleaseRevokedAsync(own, 3);
        own = [.. own.Except(given), .. await TakeOverAsync(ofFirst, given)];
        await AssertSharesAsync(group, 3, 3);
        Assert.DoesNotContain(own, lease => lease.IsLost);
        foreach (var lease in own)
            await lease.DisposeAsync();
    }

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private static Task<T> Within<T>(Task<T> task) => task.WaitAsync(Timeout, Token);

    private static ZooKeeperClient Connect(TestEnsemble zk, IEnumerable<TestServer> servers) =>
        zk.CreateClient(options => options with
        {
            ConnectionString = string.Join(',', servers.Select(server => $"{server.Host}:2181")),
            SessionTimeout = SessionTimeout,
        });

    private static async Task WriteAsync(LockHandle handle, string text) =>
        await handle.Fenced.SetAsync("/data", Encoding.UTF8.GetBytes(text), cancellationToken: Token);

    private static async Task AssertSharesAsync(PartitionGroup group, params int[] shares) =>
        Assert.Equal(shares, (await group.GetOwnersAsync(Token)).Select(owner => owner.Partitions.Count));

    private static async Task<PartitionLease[]> TakeAsync(IAsyncEnumerator<PartitionLease> leases, int count)
    {
        var taken = new PartitionLease[count];
        for (var i = 0; i < count; i++)
        {
            Assert.True(await Within(leases.MoveNextAsync().AsTask()));
            taken[i] = leases.Current;
        }

        return taken;
    }

    // The new owner gets exactly the partitions of the old leases, each with a larger token.
    private static async Task<PartitionLease[]> TakeOverAsync(
        IAsyncEnumerator<PartitionLease> leases, PartitionLease[] old)
    {
        var taken = await TakeAsync(leases, old.Length);
        var tokens = old.ToDictionary(lease => lease.Partition, lease => lease.FencingToken);
        Assert.Equal(tokens.Keys.Order(), taken.Select(lease => lease.Partition).Order());
        Assert.All(taken, lease => Assert.True(lease.FencingToken > tokens[lease.Partition]));
        return taken;
    }

    private static async Task<PartitionLease[]> ReleaseRevokedAsync(PartitionLease[] leases, int count)
    {
        var revoked = Channel.CreateUnbounded<PartitionLease>();
        foreach (var lease in leases)
            lease.Revoked.Register(() => revoked.Writer.TryWrite(lease));
        var released = await Within(revoked.Reader.ReadAllAsync(Token).Take(count).ToArrayAsync(Token).AsTask());
        foreach (var lease in released)
            await lease.DisposeAsync();
        return released;
    }

    // Stops the clock within one step after the token has fired, so that the test can look at the servers then.
    private void AdvanceUntilFired(CancellationToken lost)
    {
        for (var passed = TimeSpan.Zero; passed < 2 * SessionTimeout && !lost.IsCancellationRequested; passed += Step)
            _clock.Advance(Step);
        Assert.True(lost.IsCancellationRequested);
    }
}

using Quoll.Client;
using Quoll.Protocol;
using Quoll.Recipes;
using Quoll.Testing;
using Quoll.Tests.Testing;

namespace Quoll.Tests.Recipes;

/// <summary>Recipes with servers that refuse requests, with missing servers, and with duplicate registrations.</summary>
public class RecipeFaultTests : IAsyncLifetime
{
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(30);
    private TestEnsemble _zk = null!;

    protected virtual bool EventsHaveZxids => true;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync() => _zk = await Ensembles.StartAsync();

    public ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        return _zk.DisposeAsync();
    }

    [Fact]
    public async Task A_client_that_may_not_list_a_queue_leaves_nothing_in_it()
    {
        await using var owner = Connect(options => options with { Credentials = [Credential.Digest("owner", "secret")] });
        await using var stranger = Connect();
        AclEntry[] acl = [.. AclEntry.Creator, new(Permissions.Create | Permissions.Delete, "world", "anyone")];
        await owner.CreateAsync("/report", default, new CreateOptions { Acl = acl }, Token);

        await Assert.ThrowsAsync<NoAuthException>(async () => await new DistributedLock(stranger, "/report").AcquireAsync(Token));

        await using var held = await new DistributedLock(owner, "/report").AcquireAsync(Token).AsTask().WaitAsync(WaitTimeout, Token);
    }

    [Fact]
    public async Task Other_clients_can_not_delete_the_locks_of_a_client_with_an_ACL()
    {
        await using var owner = Connect(options => options with
        {
            Credentials = [Credential.Digest("owner", "secret")],
            DefaultAcl = AclEntry.Creator,
        });
        await using var anybody = Connect();

        await using var held = await new DistributedLock(owner, "/locks/payments").AcquireAsync(Token);

        await Assert.ThrowsAsync<NoAuthException>(async () => await anybody.DeleteAsync(held.Path, cancellationToken: Token));
    }

    [Fact]
    public async Task A_connection_loss_is_not_reported_as_a_lock_held_by_others()
    {
        await _zk.Servers[0].CrashAsync();
        await using var client = Connect();

        await Assert.ThrowsAsync<ConnectionLossException>(
            async () => await new DistributedLock(client, "/nightly").TryAcquireAsync(TimeSpan.FromMilliseconds(50), Token));
    }

    [Fact]
    public async Task All_free_leases_can_be_acquired_without_waiting()
    {
        await using var client = Connect();
        var slots = new DistributedSemaphore(client, "/slots", 5);

        var leases = await Task.WhenAll(Enumerable.Range(0, 5).Select(_ => slots.TryAcquireAsync(default, Token).AsTask()));

        Assert.All(leases, Assert.NotNull);
        Assert.Null(await slots.TryAcquireAsync(default, Token));
    }

    [Fact]
    public async Task Any_time_to_wait_is_accepted_unless_it_is_negative()
    {
        await using var client = Connect();
        var one = new DistributedLock(client, "/one");
        foreach (var wait in (TimeSpan[])[Timeout.InfiniteTimeSpan, TimeSpan.MaxValue])
            await (await one.TryAcquireAsync(wait, Token))!.DisposeAsync();

        await Assert.ThrowsAsync<ArgumentOutOfRangeException>(async () => await one.TryAcquireAsync(TimeSpan.FromSeconds(-2), Token));
    }

    [Fact]
    public async Task Several_locks_are_acquired_again_if_one_is_lost_while_waiting_for_another()
    {
        await using var client = Connect();
        await using var other = Connect();
        var second = await new DistributedLock(other, "/b").AcquireAsync(Token);
        var taking = new MultiLock(client, ["/a", "/b"]).AcquireAsync(Token).AsTask();
        await UntilQueuedAsync(other, "/b", 2);
        await _zk.ExpireSessionAsync(client.Session!.Id, Token);
        await using (var first = await new DistributedLock(other, "/a").AcquireAsync(Token))
        {
            await second.DisposeAsync();
            await UntilQueuedAsync(other, "/a", 2);
            Assert.False(taking.IsCompleted);
        }

        await using var both = await taking.WaitAsync(WaitTimeout, Token);
        Assert.False(both.Lost.IsCancellationRequested);
    }

    [Fact]
    public async Task Two_registrations_of_a_path_have_the_latest_data_and_end_with_the_last_one()
    {
        await using var client = Connect(options => options with { TimeProvider = new PatientClock() });
        var one = new EphemeralRegistration(client, "/services/mail", "1"u8.ToArray());
        await one.WhenRegisteredAsync(Token);
        var two = new EphemeralRegistration(client, "/services/mail", "2"u8.ToArray());
        await two.WhenRegisteredAsync(Token);
        await one.WhenRegisteredAsync(Token);

        var znode = await client.GetAsync("/services/mail", Token);
        Assert.Equal("2"u8.ToArray(), znode.Data);
        Assert.Equal(1, znode.Stat.Version);
        await one.DisposeAsync();
        Assert.NotNull(await client.ExistsAsync("/services/mail", Token));
        await two.DisposeAsync();
        Assert.Null(await client.ExistsAsync("/services/mail", Token));
    }

    [Fact]
    public async Task The_error_names_a_persistent_znode_that_blocks_a_registration()
    {
        await using var client = Connect();
        await client.CreateAsync("/member", cancellationToken: Token);
        await using var registration = new EphemeralRegistration(client, "/member");

        var refused = await Assert.ThrowsAsync<NodeExistsException>(async () => await registration.WhenRegisteredAsync(Token));

        Assert.Contains("/member exists and is not ephemeral", refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_item_with_an_unset_time_is_due_at_once()
    {
        await using var client = Connect();
        var queue = new WorkQueue(client, "/queue");
        await queue.EnqueueAsync("mail"u8.ToArray(), new EnqueueOptions { NotBefore = default(DateTimeOffset) }, Token);

        await using var item = await queue.TakeAsync(Token).AsTask().WaitAsync(WaitTimeout, Token);
        await item.CompleteAsync(Token);
    }

    [Fact]
    public async Task Releasing_without_a_connection_does_not_wait()
    {
        await using var client = Connect();
        var held = await new DistributedLock(client, "/report").AcquireAsync(Token);
        var member = await new GroupMembership(client, "/workers").JoinAsync("one", cancellationToken: Token);
        await _zk.Servers[0].CrashAsync();
        await foreach (var state in client.ObserveStateAsync(Token))
        {
            if (state.State == ConnectionState.Suspended)
                break;
        }

        Assert.True(held.DisposeAsync().AsTask().IsCompleted);
        Assert.True(member.DisposeAsync().AsTask().IsCompleted);
    }

    // Polls, because no event reports this.
    private static async Task UntilQueuedAsync(ZooKeeperClient client, string path, int count)
    {
        while ((await new DistributedLock(client, path).GetContendersAsync(Token)).Count < count)
            Token.ThrowIfCancellationRequested();
    }

    private ZooKeeperClient Connect(Func<ZooKeeperClientOptions, ZooKeeperClientOptions>? configure = null)
    {
        var options = ScriptedLine.OptionsFor(_zk, EventsHaveZxids);
        return new ZooKeeperClient(configure?.Invoke(options) ?? options);
    }
}

/// <summary>The same, with watch events that have no zxid, like those of Apache's servers before 3.9.</summary>
public sealed class RecipeFaultWithoutZxidsTests : RecipeFaultTests
{
    protected override bool EventsHaveZxids => false;
}

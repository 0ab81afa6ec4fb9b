using Akka.Actor;
using Akka.Configuration;
using Akka.Coordination;
using Akka.Discovery;
using Quoll.Akka;
using Quoll.Client;
using Quoll.Recipes;
using Quoll.Testing;

namespace Quoll.Integrations.Tests;

/// <summary>The contracts of Akka's lease and discovery.</summary>
public sealed class AkkaSetupTests : IAsyncLifetime
{
    private readonly TestClock _clock = new();
    private TestEnsemble _zk = null!;
    private ZooKeeperClient _client = null!;
    private ActorSystem _system = null!;

    public async ValueTask InitializeAsync()
    {
        _zk = await TestEnsemble.StartAsync(new TestEnsembleOptions { TimeProvider = _clock });
        _client = _zk.CreateClient();
        var config = ConfigurationFactory.ParseString("akka { loglevel = OFF, stdout-loglevel = OFF }");
        _system = ActorSystem.Create(
            "shop", BootstrapSetup.Create().WithConfig(config.WithFallback(ZooKeeperSetup.DefaultConfig)).And(new ZooKeeperSetup(_client)));
    }

    public async ValueTask DisposeAsync()
    {
        await _system.Terminate();
        _zk.Faults.Heal();
        await _client.DisposeAsync();
        await _zk.DisposeAsync();
    }

    [Fact]
    public async Task One_owner_holds_a_lease_and_may_acquire_it_again()
    {
        var (first, second) = (LeaseOf("first"), LeaseOf("second"));
        Assert.All(await Task.WhenAll(first.Acquire(), first.Acquire()), Assert.True);
        Assert.False(await second.Acquire());
        await second.Release();
        Assert.Equal((true, false), (first.CheckLease(), second.CheckLease()));

        Assert.True(await first.Release());
        Assert.True(await second.Acquire());
        Assert.Equal((false, true), (first.CheckLease(), second.CheckLease()));
    }

    [Fact]
    public async Task A_release_does_not_pass_the_acquisition_before_it()
    {
        await Task.WhenAll(LeaseOf("first").Acquire(), LeaseOf("first").Release());
        Assert.True(await LeaseOf("second").Acquire());
    }

    [Fact]
    public async Task The_owner_learns_of_a_loss_and_acquires_again_although_its_callback_throws()
    {
        var lease = LeaseOf("first");
        var lost = new TaskCompletionSource<Exception>(TaskCreationOptions.RunContinuationsAsynchronously);
        Assert.True(await lease.Acquire(why =>
        {
            lost.SetResult(why);
            throw new InvalidOperationException("a mistake of the program");
        }));

        await _client.DeleteAsync(Assert.Single(await _client.GetEphemeralsAsync()));
        Assert.IsType<LeaseException>(await lost.Task);
        Assert.False(lease.CheckLease());
        Assert.True(await lease.Acquire());
    }

    [Fact]
    public async Task Without_an_answer_acquiring_and_looking_up_time_out()
    {
        await _client.GetSessionAsync();
        _zk.Faults.Freeze(_zk.Servers[0]);
        var acquiring = LeaseOf("first").Acquire();
        var looking = Discovery.Get(_system).LoadServiceDiscovery("zookeeper").Lookup("shop", TimeSpan.FromSeconds(3));
        _clock.Advance(TimeSpan.FromSeconds(8));

        await Assert.ThrowsAsync<LeaseTimeoutException>(() => acquiring);
        await Assert.ThrowsAsync<TimeoutException>(() => looking);
    }

    [Fact]
    public async Task The_znode_of_an_abandoned_attempt_is_not_taken_for_another_owner()
    {
        var path = $"/leases/{Uri.EscapeDataString(LeaseOf("first").Settings.LeaseName)}";
        var abandoned = await new DistributedLock(_client, path, new LockOptions { Identity = "first" }).AcquireAsync();
        var queue = await _client.GetChildrenAndWatchAsync(path);
        var acquiring = LeaseOf("first").Acquire();
        await queue.Watch.Changed;
        await abandoned.DisposeAsync();
        Assert.True(await acquiring);
    }

    [Fact]
    public async Task A_terminated_system_releases_its_leases()
    {
        Assert.True(await LeaseOf("first").Acquire());
        var held = await _client.ExistsAndWatchAsync(Assert.Single(await _client.GetEphemeralsAsync()));
        await _system.Terminate();
        Assert.Equal(WatchEventKind.Deleted, (await held.Watch.Changed).Kind);
    }

    [Fact]
    public async Task A_node_that_is_registered_twice_is_found_once()
    {
        var registry = new ServiceRegistry(_client, "/services");
        var node = new ServiceInstance { Name = "shop", Address = "node-1", Port = 8558 };
        await using var old = await registry.RegisterAsync(node);
        await using var restarted = await registry.RegisterAsync(node with { Id = "restarted" });

        var found = await Discovery.Get(_system).LoadServiceDiscovery("zookeeper").Lookup("shop", TimeSpan.FromSeconds(3));
        Assert.Equal(["node-1:8558"], found.Addresses.Select(target => $"{target.Host}:{target.Port}"));
    }

    private Lease LeaseOf(string owner) =>
        LeaseProvider.Get(_system).GetLease("akka://shop/user/cashier", "akka.coordination.lease.zookeeper", owner);
}

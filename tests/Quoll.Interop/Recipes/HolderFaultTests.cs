using Quoll.Client;
using Quoll.Interop.Clients;
using Quoll.Interop.Servers;
using Quoll.Recipes;
using static Quoll.Interop.Recipes.Faults;

namespace Quoll.Interop.Recipes;

/// <summary>A lock holder is cut off or suspended for longer than its session timeout.</summary>
[Collection(nameof(Undisturbed))]
public sealed class HolderFaultTests(RecipeServers servers)
{
    private static readonly TimeSpan SessionTimeout = TimeSpan.FromSeconds(4);

    // The client's lease must end before Apache's server expires the session. For Quoll's servers, the unit tests show
    // this on a test clock.
    [Theory]
    [InlineData(ServerKind.Apache)]
    [Trait("server", nameof(ServerKind.Apache))]
    public async Task A_holder_that_is_cut_off_knows_that_it_lost_the_lock_before_the_next_one_gets_it_and_cannot_write(ServerKind kind)
    {
        var root = await servers.CreateRootAsync(kind);
        var wire = new FaultyWire();
        await using var holder = await ZooKeeperClient.ConnectAsync(
            wire.For(await servers.AddressesAsync(kind) + root) with { SessionTimeout = SessionTimeout });
        await using var other = await servers.ConnectAsync(kind, root);
        await other.CreateAsync("/data");
        var held = await new DistributedLock(holder, "/lock").AcquireAsync();
        await held.Fenced.SetAsync("/data", Bytes("first"));
        var waiting = new DistributedLock(other, "/lock").AcquireAsync().AsTask();
        await UntilQueuedAsync(other, "/lock", 2);

        wire.Cut();
        await using var next = await waiting.WaitAsync(WaitTimeout, TestContext.Current.CancellationToken);

        Assert.True(held.Lost.IsCancellationRequested);
        Assert.True(next.FencingToken > held.FencingToken);
        await next.Fenced.SetAsync("/data", Bytes("second"));
        wire.Mend();
        await Assert.ThrowsAsync<LockLostException>(async () => await held.Fenced.SetAsync("/data", Bytes("too late")));
        await held.DisposeAsync();
        Assert.NotEqual(held.Session, await holder.GetSessionAsync());
        Assert.Null(await new DistributedLock(holder, "/lock").TryAcquireAsync());
        Assert.Equal("second", Text((await other.GetAsync("/data")).Data));
        Assert.False(next.Lost.IsCancellationRequested);
    }

    [Theory]
    [EachServer]
    public async Task A_suspended_process_knows_that_its_lock_is_lost_before_any_other_result_kazoo_241(ServerKind kind)
    {
        // The long leases of the shared servers would delay the expiry.
        await using var own = new RecipeServers { Timing = Timeouts.Failover };
        var root = await own.CreateRootAsync(kind);
        await using var other = await own.ConnectAsync(kind, root);
        await other.CreateAsync("/data");
        using var holder = ClientProgram.Start(
            TestProgram.File, HolderProgram.Verb, await own.AddressesAsync(kind) + root,
            $"{SessionTimeout.TotalSeconds}");
        await holder.ExpectAsync("ok holds");
        var waiting = new DistributedLock(other, "/lock").AcquireAsync().AsTask();
        await UntilQueuedAsync(other, "/lock", 2);
        await UntilWrittenAsync(other, 10);

        holder.Suspend();
        await using var next = await waiting.WaitAsync(WaitTimeout, TestContext.Current.CancellationToken);
        var last = (await next.Fenced.SetAsync("/data", Bytes("the next"))).Version;
        holder.Resume();

        await holder.FinishWithStepsAsync("holds", "the token came first", "refused", "released");
        Assert.Equal((last, "the next"), ((await other.GetAsync("/data")).Stat.Version, Text((await other.GetAsync("/data")).Data)));
        Assert.False(next.Lost.IsCancellationRequested);
    }

    private static Task UntilWrittenAsync(ZooKeeperClient client, int version) => Deadline.UntilAsync(
        WaitTimeout, "the holder writes", async () => (await client.GetAsync("/data")).Stat.Version >= version);
}

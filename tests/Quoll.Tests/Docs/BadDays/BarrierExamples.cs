using System.Text;
using Quoll.Client;
using Quoll.Recipes;

namespace Quoll.Tests.Docs.BadDays;

public sealed class BarrierOwnerExample : HolderExample
{
    protected override async Task RunAsync(ZooKeeperClient client, CancellationToken stop)
    {
        var barrier = new DistributedBarrier(client, "/deploy/barrier");
        await barrier.SetAsync(stop);
        await MigrateAsync(stop);                             // if this throws, the barrier stays
        await barrier.RemoveAsync(stop);

        Assert.False(await barrier.IsSetAsync(stop));

        Task MigrateAsync(CancellationToken token) => WorkAsync(token);
    }

    // The barrier belongs to no session.
    protected override Reaction On(BadDay day) => day switch
    {
        BadDay.EarlyStart => Reaction.Throws<RequestTimeoutException>(),
        BadDay.FailingWork or BadDay.Stop or BadDay.StopWithoutServers => base.On(day),
        _ => Reaction.GoesOn,
    };

    protected override Task<bool> IsWorkingAsync() => Task.FromResult(Work.IsRunning);
}

public sealed class BarrierWaiterExample : Example
{
    private DistributedBarrier Barrier => new(Other, "/deploy/barrier");

    protected override async Task RunAsync(ZooKeeperClient client, CancellationToken stop)
    {
        await new DistributedBarrier(client, "/deploy/barrier").WaitAsync(stop);
    }

    protected override Reaction On(BadDay day) => day == BadDay.DeletedPath ? Reaction.Returns : base.On(day);

    protected override async Task ArrangeAsync() => await Barrier.SetAsync();

    // A waiter leaves no trace. Replies come in order, so a waiter that wrongly returns has done so after this sync.
    protected override async Task<bool> IsWorkingAsync()
    {
        if (Client.State.State != ConnectionState.Connected)
            return false;
        await Client.SyncAsync();
        return true;
    }

    protected override async Task<Reaction> FinishAsync()
    {
        await Barrier.RemoveAsync();
        return Reaction.Returns;
    }
}

public sealed class DoubleBarrierExample : HolderExample
{
    private Task? _others;

    protected override async Task RunAsync(ZooKeeperClient client, CancellationToken stop)
    {
        var barrier = new DoubleBarrier(client, "/batch/step-7", members: 5);
        await using BarrierTicket ticket = await barrier.EnterAsync(stop);
        using var lostOrStop = CancellationTokenSource.CreateLinkedTokenSource(ticket.Lost, stop);
        await ComputeAsync(lostOrStop.Token);
        await ticket.LeaveAsync(stop);                        // returns when all five have finished

        await _others!;

        Task ComputeAsync(CancellationToken token) => WorkAsync(token);
    }

    // A ticket follows its session, and not its znode.
    protected override Reaction On(BadDay day) => day == BadDay.DeletedPath ? Reaction.GoesOn : base.On(day);

    protected override Task ProvokeAsync()
    {
        _others ??= Task.WhenAll(Enumerable.Range(0, 4).Select(async _ =>
        {
            await using var ticket = await new DoubleBarrier(Other, "/batch/step-7", members: 5).EnterAsync();
            await ticket.LeaveAsync();
        }));
        return Task.CompletedTask;
    }

    protected override Task<bool> IsWorkingAsync() => Task.FromResult(Work.IsRunning);
}

/// <summary>The faults come while the member waits for the nine others.</summary>
public sealed class GatheringExample : Example
{
    private Task _others = Task.CompletedTask;

    protected override async Task RunAsync(ZooKeeperClient client, CancellationToken stop)
    {
        var name = "first";

        var queue = new GatheringQueue(client, "/queue", size: 10);
        await using GatheringTicket ticket = await queue.JoinAsync(Encoding.UTF8.GetBytes(name), stop);
        int rank = ticket.Position;                           // 0 to 9, the same for all
        var names = await ticket.GetMembersAsync(stop);

        Assert.Equal((0, 10), (rank, names.Count));
        await _others;
    }

    protected override Reaction On(BadDay day) =>
        day is BadDay.EarlyStart or BadDay.Outage ? Reaction.Throws<ConnectionLossException>() : base.On(day);

    protected override Task<bool> IsWorkingAsync() => HasZnodeBelowAsync("/queue");

    protected override Task<Reaction> FinishAsync()
    {
        _others = Task.WhenAll(JoinOthers(9));
        return Task.FromResult(Reaction.Returns);
    }

    private IEnumerable<Task<GatheringTicket>> JoinOthers(int count) => Enumerable.Range(0, count)
        .Select(_ => new GatheringQueue(Other, "/queue", size: 10).JoinAsync("other"u8.ToArray()).AsTask());
}

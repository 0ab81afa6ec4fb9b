using Quoll.Client;
using Quoll.Recipes;
using Quoll.Testing;
using Quoll.Tests.Testing;

namespace Quoll.Tests.Recipes;

/// <summary>Members that wait at a double barrier until their time is over. Only the test moves the clock.</summary>
public sealed class BarrierTimeoutTests
{
    private const string Path = "/barrier";
    private static readonly TimeSpan Wait = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan Moment = TimeSpan.FromMilliseconds(1);
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);
    private readonly TestClock _clock = new();

    [Fact]
    public async Task A_member_whose_time_is_over_leaves_and_does_not_count_CURATOR_318()
    {
        await using var zk = await Ensembles.StartAsync(new() { Servers = 3, TimeProvider = _clock });
        await using var client = zk.CreateClient();
        await using var other = zk.CreateClient();
        var barrier = new DoubleBarrier(client, Path, 2);

        await WaitInVainAsync(barrier);

        // The next two members need each other.
        var entering = new DoubleBarrier(other, Path, 2).EnterAsync(Token).AsTask();
        await UntilOneWaitsAsync(barrier);
        _clock.Advance(Wait);
        Assert.False(entering.IsCompleted);
        await using var ticket = await Within(barrier.TryEnterAsync(Wait, Token).AsTask());
        Assert.NotNull(ticket);
        await using var others = await Within(entering);
    }

    [Fact]
    public async Task The_mark_of_a_dead_group_lets_nobody_in()
    {
        await using var zk = await Ensembles.StartAsync(new() { Servers = 3, TimeProvider = _clock });
        await using var client = zk.CreateClient();
        await using var other = zk.CreateClient();
        DoubleBarrier[] members = [new(client, Path, 2), new(other, Path, 2)];
        var dead = await EnterAsync(members);
        foreach (var ticket in dead)
            await zk.ExpireSessionAsync(ticket.Session.Id, Token);
        _clock.Advance(Wait);
        Assert.True(dead[0].Lost.IsCancellationRequested);
        await Assert.ThrowsAsync<SessionExpiredException>(async () => await dead[0].LeaveAsync(Token));
        Assert.NotNull(await client.ExistsAsync($"{Path}/ready", Token));

        await WaitInVainAsync(members[0]);

        var living = await EnterAsync(members);
        await Task.WhenAll(living.Select(ticket => ticket.LeaveAsync(Token).AsTask())).WaitAsync(Timeout, Token);
        Assert.Empty((await client.GetChildrenAsync(Path, Token)).Names);
    }

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private static Task<BarrierTicket[]> EnterAsync(DoubleBarrier[] members) =>
        Within(Task.WhenAll(members.Select(member => member.EnterAsync(Token).AsTask())));

    private static Task<T> Within<T>(Task<T> task) => task.WaitAsync(Timeout, Token);

    // The clock does not wait for a caller that has its answer before it awaits it.
    private static async Task UntilOneWaitsAsync(DoubleBarrier barrier)
    {
        using var timeout = new CancellationTokenSource(Timeout);
        while (await barrier.CountAsync(timeout.Token) != 1)
            await Task.Yield();
    }

    // The member counts until the last moment of its time, and no longer.
    private async Task WaitInVainAsync(DoubleBarrier barrier)
    {
        var trying = barrier.TryEnterAsync(Wait, Token).AsTask();
        await UntilOneWaitsAsync(barrier);
        _clock.Advance(Wait - Moment);
        Assert.Equal(1, await barrier.CountAsync(Token));
        Assert.False(trying.IsCompleted);

        _clock.Advance(Moment);
        Assert.Null(await Within(trying));
        Assert.Equal(0, await barrier.CountAsync(Token));
    }
}

using Quoll.Client;
using Quoll.Interop.Servers;
using Quoll.Protocol;
using Quoll.Recipes;

namespace Quoll.Interop.Recipes;

public sealed class DoubleBarrierTests(RecipeServers servers)
{
    private const string Path = "/barrier";

    // Entering and leaving must not share a watcher, as they did in Curator (pull request 416).
    [Theory]
    [EachServer]
    public async Task Members_enter_together_and_leave_together_repeatedly_CURATOR_416(ServerKind kind)
    {
        var root = await servers.CreateRootAsync(kind);
        await using var first = await servers.ConnectAsync(kind, root);
        await using var second = await servers.ConnectAsync(kind, root);
        await using var third = await servers.ConnectAsync(kind, root);
        var members = new[] { first, second, third }.Select(client => new DoubleBarrier(client, Path, 3)).ToArray();

        for (var round = 0; round < 3; round++)
        {
            var entering = members[..2].Select(member => member.EnterAsync().AsTask()).ToList();
            await UntilCountAsync(members[2], 2);
            Assert.DoesNotContain(entering, task => task.IsCompleted);
            entering.Add(members[2].EnterAsync().AsTask());
            var tickets = await Within(Task.WhenAll(entering));

            var leaving = tickets[..2].Select(ticket => ticket.LeaveAsync().AsTask()).ToList();
            await Deadline.UntilAsync(
                TimeSpan.FromSeconds(30), "one of them has gone", async () => await members[0].CountAsync() < 3);
            Assert.DoesNotContain(leaving, task => task.IsCompleted);
            leaving.Add(tickets[2].LeaveAsync().AsTask());
            await Within(Task.WhenAll(leaving));

            Assert.Equal(0, await members[0].CountAsync());
            Assert.Empty((await first.GetChildrenAsync(Path)).Names);
        }
    }

    [Theory]
    [EachServer]
    public async Task Members_that_join_and_leave_let_nobody_into_the_barrier_CURATOR_1290(ServerKind kind)
    {
        var root = await servers.CreateRootAsync(kind);
        await using var client = await servers.ConnectAsync(kind, root);
        await using var other = await servers.ConnectAsync(kind, root);

        // A dead group's mark is older than the member. A mark that is created while the member waits would be that of its own group.
        await client.CreateAsync($"{Path}/ready", "members\nsomebody"u8.ToArray(), new CreateOptions { CreatesParents = true });
        var entering = new DoubleBarrier(client, Path, 3).TryEnterAsync(TimeSpan.FromMinutes(1)).AsTask();
        await UntilCountAsync(new DoubleBarrier(other, Path, 3), 1);
        await client.SetAsync($"{Path}/ready", "members\nanother"u8.ToArray());

        // The mark of a dead group wakes the waiting member, and so does a member that joins and leaves. Neither lets it enter.
        await other.CreateAsync($"{Path}/{new string('f', 32)}");
        await other.SetAsync($"{Path}/ready", "members\nnobody"u8.ToArray());
        await other.DeleteAsync($"{Path}/{new string('f', 32)}");
        await client.SyncAsync(Path);
        Assert.False(entering.IsCompleted);

        Task<BarrierTicket>[] rest = [EnterAsync(other), EnterAsync(other)];
        await using var ticket = await Within(entering);
        await Within(Task.WhenAll(rest));
        Assert.NotNull(ticket);
    }

    [Theory]
    [EachServer]
    public async Task A_member_that_does_not_wait_for_the_others_to_leave_has_left_CURATOR_233_and_536(ServerKind kind)
    {
        var root = await servers.CreateRootAsync(kind);
        await using var client = await servers.ConnectAsync(kind, root);
        await using var other = await servers.ConnectAsync(kind, root);
        var (one, two) = (new DoubleBarrier(client, Path, 2), new DoubleBarrier(other, Path, 2));
        var tickets = await Within(Task.WhenAll(one.EnterAsync().AsTask(), two.EnterAsync().AsTask()));
        using var timeout = new CancellationTokenSource();
        var leaving = tickets[0].LeaveAsync(timeout.Token).AsTask();
        Assert.False(leaving.IsCompleted);

        await timeout.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => leaving);
        await Within(tickets[1].LeaveAsync().AsTask());
        await UntilCountAsync(two, 0);
        await Assert.ThrowsAsync<InvalidOperationException>(async () => await tickets[1].LeaveAsync());
    }

    [Theory]
    [EachServer]
    public async Task A_waiting_member_enters_in_its_next_session(ServerKind kind)
    {
        var root = await servers.CreateRootAsync(kind);
        await using var client = await servers.ConnectAsync(kind, root);
        await using var other = await servers.ConnectAsync(kind, root);
        var (one, two) = (new DoubleBarrier(client, Path, 2), new DoubleBarrier(other, Path, 2));
        var waiting = one.EnterAsync().AsTask();
        await UntilCountAsync(two, 1);

        await Faults.EndSessionAsync(client);

        await using var ticket = await Within(two.EnterAsync().AsTask());
        await using var others = await Within(waiting);
        Assert.False(others.Lost.IsCancellationRequested);
    }

    [Theory]
    [EachServer]
    public async Task A_member_whose_replies_are_lost_counts_once(ServerKind kind)
    {
        var root = await servers.CreateRootAsync(kind);
        var faults = new FaultyWire();
        await using var client = await faults.ConnectAsync(servers, kind, root);
        var wire = new FaultyWire();
        await using var other = await wire.ConnectAsync(servers, kind, root);
        await other.CreateAsync(Path);
        await client.SyncAsync(Path);
        var (one, two) = (new DoubleBarrier(client, Path, 2), new DoubleBarrier(other, Path, 2));

        faults.LoseNextAnswerTo(OpCode.Create2);
        var waiting = one.EnterAsync().AsTask();
        await UntilCountAsync(two, 1);
        Assert.False(waiting.IsCompleted);

        var second = two.EnterAsync().AsTask();
        await Within(Task.WhenAll(waiting, second));

        // Lose the reply to the last leave of this group, or to the entry that completes the next one.
        faults.LoseNextAnswerTo(OpCode.Multi);
        await Within(Task.WhenAll((await waiting).LeaveAsync().AsTask(), (await second).LeaveAsync().AsTask()));
        await UntilCountAsync(two, 0);
        var lists = wire.Sent[OpCode.GetChildren2];
        second = two.EnterAsync().AsTask();

        // The other member must find itself alone. Otherwise it could complete the group, and no reply would be lost.
        await Faults.UntilAsync("the other lists the members", () => wire.Sent[OpCode.GetChildren2] > lists);
        await UntilCountAsync(two, 1);
        await using var last = await Within(one.EnterAsync().AsTask());
        await using var both = await Within(second);
        Assert.Equal(2, faults.Lost);
        Assert.Equal(2, await two.CountAsync());
    }

    private static Task<BarrierTicket> EnterAsync(ZooKeeperClient client) => new DoubleBarrier(client, Path, 3).EnterAsync().AsTask();

    private static Task UntilCountAsync(DoubleBarrier barrier, int count) => Deadline.UntilAsync(
        TimeSpan.FromSeconds(30), $"{count} members", async () => await barrier.CountAsync() == count);

    private static Task<T> Within<T>(Task<T> task) => task.WaitAsync(TimeSpan.FromSeconds(30), TestContext.Current.CancellationToken);

    private static Task Within(Task task) => task.WaitAsync(TimeSpan.FromSeconds(30), TestContext.Current.CancellationToken);
}

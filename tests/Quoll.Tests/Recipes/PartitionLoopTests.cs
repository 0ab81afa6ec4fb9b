using Quoll.Client;
using Quoll.Protocol;
using Quoll.Recipes;

namespace Quoll.Tests.Recipes;

/// <summary>The <c>RunAsync</c> of a partition group.</summary>
public sealed class PartitionLoopTests : LoopScene
{
    private const string Path = "/accounts";
    private const int Forever = 100_000;
    private readonly List<(string Id, PartitionLease Lease, double At)> _starts = [];

    private IEnumerable<double> Pauses => _starts.Zip(_starts.Skip(1), (one, next) => Math.Round(next.At - one.At, 1));

    [Fact]
    public void After_exceptions_the_pause_doubles_up_to_thirty_seconds_and_the_member_keeps_its_lease()
    {
        var loop = Run("a", 1, (_, _) => throw new OperationCanceledException("A timeout of the program's own."));

        Pass(100);

        Assert.Equal([1, 2, 4, 8, 16, 30, 30], Pauses);
        Assert.Single(_starts.Select(start => start.Lease).Distinct());
        Assert.Equal(_starts.Count, Logged.Count(entry => entry.Exception is OperationCanceledException));
        Assert.StartsWith("The work on partition 0 of /accounts failed.", Logged[0].Message, StringComparison.Ordinal);
        Assert.False(loop.IsCompleted);
    }

    [Fact]
    public void The_pause_begins_at_one_second_again_after_a_return_or_a_long_run()
    {
        _ = Run("a", 1, async (_, token) =>
        {
            await TakeAsync(_starts.Count == 6 ? 40 : 0, token);
            if (_starts.Count != 3)
                throw new IOException();
        });

        Pass(50);

        Assert.Equal([1, 2, 1, 1, 2, 41, 2], Pauses);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_function_that_returns_early_runs_again_each_second_with_the_same_lease(bool disposes)
    {
        _ = Run("a", 1, (lease, _) => disposes ? lease.DisposeAsync().AsTask() : Task.CompletedTask);

        Pass(3);

        Assert.Equal([1, 1, 1], Pauses);
        Assert.Single(_starts.Select(start => start.Lease).Distinct());
        Assert.Empty(Logged);
    }

    [Fact]
    public void Thousands_of_failures_at_once_are_twenty_entries_in_the_log()
    {
        _ = Run("a", 2000, (_, _) => throw new IOException());

        Pass(9);

        Assert.Equal(8000, _starts.Count);
        Assert.Equal(20, Logged.Count);
    }

    [Fact]
    public void A_revoked_partition_is_handed_over_when_its_function_has_ended()
    {
        _ = Run("a", 2, (_, token) => EndLateAsync(3, token));

        _ = Run("b", 2, (_, token) => TakeAsync(Forever, token), Connect());
        Pass(9);

        Assert.Equal([("a", 0), ("a", 0), ("b", 3)], _starts.Select(start => (start.Id, start.At)));
        Assert.True(_starts[2].Lease.FencingToken > _starts[0].Lease.FencingToken);
        Assert.Empty(Logged);
    }

    [Fact]
    public async Task A_stop_cancels_all_work_at_once_and_the_member_leaves_when_the_last_has_ended()
    {
        var loop = Run("a", 2, (lease, token) => EndLateAsync(lease.Partition * 3, token));

        StopLoops();
        Pass(2.9);
        Assert.False(loop.IsCompleted);
        Assert.Equal("a", Assert.Single(await OwnersAsync(2)).Id);
        Pass(0.1);

        await EndOfAsync<OperationCanceledException>(loop);
        Assert.Empty(await OwnersAsync(2));
        Assert.Equal(2, _starts.Count);
        Assert.Empty(Logged);
    }

    [Fact]
    public async Task A_function_that_ends_by_the_programs_own_stop_has_not_failed()
    {
        var loop = Run("a", 2, (_, _) => TakeAsync(Forever, Stop));

        StopLoops();

        await EndOfAsync<OperationCanceledException>(loop);
        Assert.Empty(Logged);
    }

    [Fact]
    public async Task A_function_that_ignores_its_token_is_logged_and_not_run_again_in_the_next_session()
    {
        _ = Run("a", 1, (_, token) => EndLateAsync(25, token));

        await ExpireAsync();
        Pass(9.9);
        Assert.Empty(Logged);
        Pass(15);
        Assert.Contains("has ignored its cancellation token", Assert.Single(Logged).Message, StringComparison.Ordinal);
        Assert.Single(_starts);
        Pass(0.1);

        Assert.Equal([25], Pauses);
        Assert.NotSame(_starts[0].Lease.Session, _starts[1].Lease.Session);
    }

    [Fact]
    public async Task The_loop_begins_before_the_server_and_goes_on_after_an_outage_and_the_deletion_of_its_path()
    {
        await Zk.Servers[0].StopAsync();
        var loop = Run("a", 1, (_, token) => TakeAsync(Forever, token));

        Pass(120);
        await Zk.Servers[0].StartAsync();
        Pass(30);
        await Zk.Servers[0].StopAsync();
        Pass(120);
        Assert.True(Assert.Single(_starts).Lease.Revoked.IsCancellationRequested);
        await Zk.Servers[0].StartAsync();
        Pass(30);
        var member = Assert.Single((await Admin.GetChildrenAsync($"{Path}/members")).Names);
        await Admin.CommitAsync(new Transaction()
            .Delete($"{Path}/members/{member}").Delete($"{Path}/members").Delete($"{Path}/assignment").Delete(Path));
        Pass(1);

        Assert.Equal([true, true, false], _starts.Select(start => start.Lease.Revoked.IsCancellationRequested));
        Assert.False(loop.IsCompleted);
    }

    [Fact]
    public void A_full_server_is_logged_and_awaited()
    {
        SetDiskRoom(false);
        _ = Run("a", 1, (_, token) => TakeAsync(Forever, token));

        Pass(30);
        Assert.InRange(Logged.Count, 1, 20);
        SetDiskRoom(true);
        Pass(5);

        Assert.Single(_starts);
    }

    [Fact]
    public async Task A_quota_that_is_used_up_is_logged_and_awaited()
    {
        await Admin.CreateAsync(Path);
        await LimitZnodesAsync(Path, 1);
        _ = Run("a", 1, (_, token) => TakeAsync(Forever, token));

        Pass(30);
        Assert.InRange(Logged.Count, 1, 20);
        Assert.Empty(_starts);
        await LimitZnodesAsync(Path, 100);
        Pass(5);

        Assert.Single(_starts);
    }

    [Fact]
    public async Task Another_number_of_partitions_reaches_the_caller()
    {
        _ = Run("a", 2, (_, token) => TakeAsync(Forever, token), Connect());

        var loop = Run("b", 3, (_, token) => TakeAsync(Forever, token));

        var error = await EndOfAsync<InvalidOperationException>(loop);
        Assert.Contains("use 2 partitions", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_missing_permission_of_the_loop_reaches_the_caller()
    {
        await Admin.AddAuthAsync(Credential.Digest("admin", "secret"));
        await Admin.CreateAsync(Path, "", new CreateOptions { Acl = AclEntry.Creator });

        var loop = Run("a", 1, (_, token) => TakeAsync(Forever, token));

        Assert.Equal(ErrorCode.NoAuth, (await EndOfAsync<ZooKeeperException>(loop)).Error);
    }

    [Fact]
    public async Task A_disposed_client_ends_the_loop_after_its_work()
    {
        var loop = Run("a", 1, (_, token) => EndLateAsync(1, token));

        await Client.DisposeAsync();
        Pass(0.9);
        Assert.False(loop.IsCompleted);
        Pass(0.1);

        await EndOfAsync<ObjectDisposedException>(loop);
    }

    // This client continues its callers on the thread pool, as in a program.
    [Fact]
    public async Task A_function_that_blocks_its_thread_delays_no_other_partition()
    {
        var patience = TimeSpan.FromMinutes(2);
        using var both = new Barrier(2);
        var met = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
        var client = Connect(options => options with { GoesOnInline = false });

        var loop = new PartitionGroup(client, Path, 2).RunAsync(
            "a",
            async (_, token) =>
            {
                met.TrySetResult(both.SignalAndWait(patience, token));
                await TakeAsync(Forever, token);
            },
            Stop);

        Assert.True(await met.Task);
        StopLoops();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => loop.WaitAsync(patience));
    }

    private async Task EndLateAsync(double seconds, CancellationToken token)
    {
        await TakeQuietlyAsync(Forever, token);
        await TakeAsync(seconds, CancellationToken.None);
    }

    private ValueTask<IReadOnlyList<PartitionOwner>> OwnersAsync(int partitions) =>
        new PartitionGroup(Admin, Path, partitions).GetOwnersAsync();

    private Task Run(
        string id, int partitions, Func<PartitionLease, CancellationToken, Task> work, ZooKeeperClient? client = null)
    {
        var loop = new PartitionGroup(client ?? Client, Path, partitions).RunAsync(
            id,
            (lease, token) =>
            {
                _starts.Add((id, lease, Now));
                return work(lease, token);
            },
            Stop);
        Pass(0);
        return loop;
    }
}

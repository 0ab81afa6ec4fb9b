using Quoll.Client;
using Quoll.Protocol;
using Quoll.Testing;

namespace Quoll.Tests.Testing;

public sealed class CreateClientTests
{
    private readonly TestClock _clock = new();

    // Runs on the thread pool, because a client does not know xunit's synchronization context.
    [Fact]
    public Task The_clock_waits_until_callers_resumed_by_a_client_are_done() => Task.Run(async () =>
    {
        await using var zk = await StartAsync(3);
        await using var client = zk.CreateClient(options => options with { SessionTimeout = TimeSpan.FromSeconds(3) });
        await client.CreateAsync("/n", new byte[1], cancellationToken: TestContext.Current.CancellationToken);
        var times = new List<TimeSpan>();
        var start = _clock.GetTimestamp();
        var counting = CountAsync();
        _clock.Advance(TimeSpan.FromMinutes(10));
        await counting;

        Assert.Equal(Enumerable.Range(1, 5).Select(i => TimeSpan.FromMinutes(i)), times);

        async Task CountAsync()
        {
            for (var i = 0; i < 5; i++)
            {
                var due = new TaskCompletionSource();
                using var timer = _clock.CreateTimer(_ => due.SetResult(), null, TimeSpan.FromMinutes(1), Timeout.InfiniteTimeSpan);
                await due.Task;
                await client.SetAsync("/n", new byte[1], cancellationToken: TestContext.Current.CancellationToken);
                times.Add(_clock.GetElapsedTime(start));
            }
        }
    }, TestContext.Current.CancellationToken);

    // If one caller completed a task while another began to await it, the other would continue unseen by the clock.
    [Fact]
    public async Task Clients_resume_one_caller_at_a_time()
    {
        await using var zk = await StartAsync(1);
        await using var first = zk.CreateClient();
        await using var second = zk.CreateClient();
        var (running, overlaps) = (0, 0);
        Task[] callers = [];
        using var start = _clock.CreateTimer(
            _ => callers = [CallAsync(first), CallAsync(first), CallAsync(second)], null, TimeSpan.Zero, default);

        _clock.Advance(TimeSpan.Zero);
        await Task.WhenAll(callers);

        Assert.Equal((3, 0), (callers.Length, overlaps));

        async Task CallAsync(ZooKeeperClient client)
        {
            for (var i = 0; i < 100; i++)
            {
                await client.ExistsAsync("/", TestContext.Current.CancellationToken).ConfigureAwait(false);
                if (Interlocked.Increment(ref running) > 1)
                    Interlocked.Increment(ref overlaps);
                Thread.SpinWait(10_000);
                Interlocked.Decrement(ref running);
            }
        }
    }

    [Fact]
    public async Task A_caller_that_blocks_its_thread_gets_its_answer_and_lets_others_go_on()
    {
        var token = TestContext.Current.CancellationToken;
        await using var zk = await StartAsync(1);
        await using var client = zk.CreateClient();

        var found = await Task.WhenAll(BlockAsync(), BlockAsync()).WaitAsync(TimeSpan.FromSeconds(60), token);

        Assert.Equal([true, true], found);

        async Task<bool> BlockAsync()
        {
            await client.ExistsAsync("/", token).ConfigureAwait(false);
            return Exists();
        }

        bool Exists() => client.ExistsAsync("/", token).AsTask().GetAwaiter().GetResult() is not null;
    }

    [Fact]
    public async Task The_clock_waits_for_a_caller_that_alternates_between_two_ensembles()
    {
        await using var here = await StartAsync(1);
        await using var there = await StartAsync(1);
        await using var first = here.CreateClient();
        await using var second = there.CreateClient();
        var began = _clock.GetTimestamp();
        Task<TimeSpan>? calling = null;
        using var start = _clock.CreateTimer(_ => calling = CallAsync(), null, TimeSpan.Zero, default);

        _clock.Advance(TimeSpan.FromSeconds(1));

        Assert.Equal(TimeSpan.Zero, await calling!);

        async Task<TimeSpan> CallAsync()
        {
            foreach (var client in (ZooKeeperClient[])[first, second, first, second, first, second, first])
                await client.ExistsAsync("/", TestContext.Current.CancellationToken).ConfigureAwait(false);
            return _clock.GetElapsedTime(began);
        }
    }

    [Fact]
    public async Task A_client_whose_server_stops_connects_to_another_as_time_passes()
    {
        await using var zk = await StartAsync(3);
        await using var client = zk.CreateClient();
        var session = await client.GetSessionAsync(TestContext.Current.CancellationToken);
        for (var i = 0; i < 3; i++)
        {
            var server = zk.Servers[i];
            await server.CrashAsync();
            _clock.Advance(TimeSpan.FromSeconds(5));
            Assert.Equal(ConnectionState.Connected, client.State.State);
            await server.StartAsync();
            _clock.Advance(TimeSpan.FromSeconds(1));
        }

        Assert.Same(session, client.Session);
    }

    [Fact]
    public async Task An_expired_session_ends_at_its_client()
    {
        await using var zk = await StartAsync(1);
        await using var client = zk.CreateClient();
        var session = await client.GetSessionAsync(TestContext.Current.CancellationToken);
        await zk.ExpireSessionAsync(session.Id, TestContext.Current.CancellationToken);
        Assert.True(session.Ended.IsCancellationRequested);
        Assert.NotSame(session, client.Session);
    }

    [Fact]
    public async Task A_session_ends_only_if_its_client_is_cut_off_for_too_long()
    {
        await using var zk = await StartAsync(3);
        await using var client = zk.CreateClient(options => options with { SessionTimeout = TimeSpan.FromSeconds(10) });
        var session = await client.GetSessionAsync(TestContext.Current.CancellationToken);
        _clock.Advance(TimeSpan.FromHours(1));
        Assert.False(session.Ended.IsCancellationRequested);

        foreach (var server in zk.Servers)
            zk.Faults.Freeze(server);
        _clock.Advance(TimeSpan.FromSeconds(4));
        Assert.False(session.Lease.IsCancellationRequested);
        _clock.Advance(TimeSpan.FromSeconds(7));
        Assert.True(session.Lease.IsCancellationRequested);
        zk.Faults.Heal();
    }

    [Fact]
    public async Task A_change_whose_reply_is_lost_fails_and_may_have_been_made()
    {
        await using var zk = await StartAsync(1);
        await using var client = zk.CreateClient();
        await client.GetSessionAsync(TestContext.Current.CancellationToken);
        zk.Faults.DropNextReply(OpCode.Delete);
        var failure = await Assert.ThrowsAsync<ConnectionLossException>(
            async () => await client.DeleteAsync("/zookeeper/none", cancellationToken: TestContext.Current.CancellationToken));
        Assert.Equal(RequestOutcome.Unknown, failure.Outcome);
    }

    private Task<TestEnsemble> StartAsync(int servers) => Ensembles.StartAsync(new() { Servers = servers, TimeProvider = _clock });
}

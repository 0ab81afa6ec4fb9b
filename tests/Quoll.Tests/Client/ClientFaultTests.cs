using Quoll.Client;
using Quoll.Protocol;
using Quoll.Testing;
using Quoll.Tests.Testing;

namespace Quoll.Tests.Client;

/// <summary>The client on slow or broken connections, and with servers that have different settings.</summary>
public sealed class ClientFaultTests
{
    private static readonly TimeSpan OneWay = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);
    private readonly TestClock _clock = new();

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public void The_last_server_determines_the_session_timeout()
    {
        var driver = new MachineDriver();
        driver.Connect(timeout: 9).Lose();

        driver.Connect(timeout: 3);

        var session = driver.Machine.Session!;
        Assert.Equal(TimeSpan.FromSeconds(3), session.Timeout);
        Assert.True(session.LeaseRemaining <= TimeSpan.FromSeconds(3));
    }

    [Fact]
    public async Task A_watch_fires_though_another_one_on_its_path_was_disposed_of_while_it_was_set()
    {
        await using var zk = await Ensembles.StartAsync(new TestEnsembleOptions { TimeProvider = _clock });
        await using var client = zk.CreateClient();
        await client.CreateAsync("/a", cancellationToken: Token);
        var first = await client.GetAndWatchAsync("/a", Token);
        zk.Faults.DelayClients(OneWay);

        var asking = client.GetAndWatchAsync("/a", Token).AsTask();
        first.Watch.Dispose();
        _clock.Advance(4 * OneWay);
        var second = await asking.WaitAsync(Timeout, Token);
        EndDelays(zk);
        await client.SetAsync("/a", "new"u8.ToArray(), cancellationToken: Token);

        Assert.Equal(WatchEventKind.DataChanged, (await second.Watch.Changed.WaitAsync(Timeout, Token)).Kind);
    }

    [Fact]
    public async Task The_watch_of_a_cancelled_request_is_removed()
    {
        await using var zk = await Ensembles.StartAsync(new TestEnsembleOptions { TimeProvider = _clock });
        await using var client = zk.CreateClient();
        await client.CreateAsync("/a", cancellationToken: Token);
        zk.Faults.DelayClients(OneWay);
        using var waitTimeout = new CancellationTokenSource();

        var asking = client.GetAndWatchAsync("/a", waitTimeout.Token).AsTask();
        await waitTimeout.CancelAsync();
        await Assert.ThrowsAsync<RequestCanceledException>(() => asking);
        _clock.Advance(4 * OneWay);
        EndDelays(zk);

        var before = zk.Faults.Messages;
        await client.SetAsync("/a", "new"u8.ToArray(), cancellationToken: Token);
        await client.ExistsAsync("/a", Token);
        Assert.Equal(4, zk.Faults.Messages - before);
    }

    [Fact]
    public async Task A_caller_may_block_until_the_result_arrives()
    {
        await using var zk = await Ensembles.StartAsync();
        await using var client = Connect(zk);
        await client.GetSessionAsync(Token);
        zk.Faults.DelayClients(TimeSpan.FromMilliseconds(5));

#pragma warning disable CA2012, xUnit1031 // A program that can't await blocks like this.
        Assert.Equal("/made", await Task.Run(() => client.CreateAsync("/made", cancellationToken: Token).Result.Path, Token));
#pragma warning restore CA2012, xUnit1031
    }

    [Fact]
    public async Task Ephemeral_znodes_are_listed_below_the_clients_root_and_not_beside_it()
    {
        await using var zk = await Ensembles.StartAsync();
        await using var client = Connect(zk);
        foreach (var root in (string[])["/app", "/app2"])
        {
            await client.CreateAsync(root, cancellationToken: Token);
            await client.CreateAsync($"{root}/worker", default, CreateMode.Ephemeral, Token);
        }

        Assert.Equal(["/worker"], await client.WithRoot("/app").GetEphemeralsAsync(cancellationToken: Token));
    }

    [Fact]
    public async Task An_answer_that_is_too_large_fails_only_its_request()
    {
        await using var zk = await Ensembles.StartAsync();
        await using var admin = Connect(zk);
        await admin.CreateAsync("/large", new byte[5000], cancellationToken: Token);
        await using var client = Connect(zk, options => options with { MaxResponse = 2000 });

        var refused = await Assert.ThrowsAsync<ZooKeeperException>(async () => await client.GetAsync("/large", Token));

        Assert.Contains("MaxResponse is 2000", refused.Message, StringComparison.Ordinal);
        Assert.NotNull(await client.ExistsAsync("/large", Token));
    }

    [Fact]
    public async Task A_client_that_is_closed_while_it_reconnects_closes_its_session_on_the_next_server()
    {
        await using var zk = await Ensembles.StartAsync();
        await using var other = Connect(zk);
        var way = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var connections = 0;
        var client = Connect(zk, options => options with
        {
            TimeProvider = new PatientClock(),
            Connect = async (host, port, cancellation) =>
            {
                if (Interlocked.Increment(ref connections) > 1)
                    await way.Task.WaitAsync(cancellation);
                return await zk.ConnectAsync(host, port, cancellation);
            },
        });
        await client.CreateAsync("/mine", default, CreateMode.Ephemeral, Token);
        zk.Faults.BreakClients(zk.Servers[0]);
        await foreach (var state in client.ObserveStateAsync(Token))
        {
            if (state.State == ConnectionState.Suspended)
                break;
        }

        var closing = client.DisposeAsync().AsTask();
        way.SetResult();
        await closing.WaitAsync(Timeout, Token);

        Assert.Null(await other.ExistsAsync("/mine", Token));
    }

    [Fact]
    public async Task The_error_of_a_create_names_the_missing_parent()
    {
        await using var zk = await Ensembles.StartAsync();
        await using var client = Connect(zk);

        var alone = await Assert.ThrowsAsync<NoNodeException>(
            async () => await client.CreateAsync("/shop/orders", cancellationToken: Token));
        var below = await Assert.ThrowsAsync<NoNodeException>(
            async () => await client.WithRoot("/shop").CreateAsync("/orders", cancellationToken: Token));

        Assert.Contains("its parent /shop does not exist", alone.Message, StringComparison.Ordinal);
        Assert.Contains("chroot /shop does not exist", below.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void The_error_for_an_option_out_of_range_has_its_name_value_and_bounds()
    {
        var options = new ZooKeeperClientOptions { ConnectionString = "zk1", SessionTimeout = TimeSpan.FromDays(30) };

        var refused = Assert.Throws<ArgumentException>(options.Validate);

        Assert.StartsWith(
            "SessionTimeout is 30.00:00:00, but must be more than zero and at most 24.20:31:23.6470000",
            refused.Message);
    }

    private static ZooKeeperClient Connect(TestEnsemble zk, Func<ZooKeeperClientOptions, ZooKeeperClientOptions>? configure = null)
    {
        var options = new ZooKeeperClientOptions { ConnectionString = zk.ConnectionString, Connect = zk.ConnectAsync };
        return new ZooKeeperClient(configure?.Invoke(options) ?? options);
    }

    private void EndDelays(TestEnsemble zk)
    {
        zk.Faults.DelayClients(TimeSpan.Zero);
        _clock.Advance(2 * OneWay);
    }
}

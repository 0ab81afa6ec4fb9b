using System.Diagnostics;
using System.Net.Sockets;
using Quoll.Protocol;
using Quoll.Testing;

namespace Quoll.Tests.Testing;

public sealed class TestEnsembleTests
{
    private static readonly TestEnsembleOptions Three = new() { Servers = 3, TimeProvider = new TestClock() };

    [Fact]
    public async Task A_server_starts_and_stores_data()
    {
        await using var zk = await Ensembles.StartAsync();
        using var client = await RawClient.ConnectAsync(zk.Servers[0]);
        await client.DoAsync(Ask.Create("/a", "hello"));

        Assert.Equal("hello", await client.DataOfAsync("/a"));
        Assert.Equal("server-1:2181", zk.ConnectionString);
        Assert.Same(zk.Servers[0], zk.Leader);
    }

    [Fact]
    public async Task Three_servers_elect_a_leader_and_each_returns_data_written_to_another()
    {
        await using var zk = await Ensembles.StartAsync(Three);
        Assert.Equal("server-1:2181,server-2:2181,server-3:2181", zk.ConnectionString);
        Assert.Single(zk.Servers, server => server.IsLeader);
        using var writer = await RawClient.ConnectAsync(zk.Servers[0]);
        await writer.DoAsync(Ask.Create("/a", "hello"));

        foreach (var server in zk.Servers)
        {
            using var reader = await RawClient.ConnectAsync(server);
            Assert.Equal("hello", await reader.DataOfAsync("/a"));
        }
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    [InlineData(5)]
    public async Task An_ensemble_on_the_system_clock_serves_without_waiting_for_it(int servers)
    {
        // The first start also includes the time for compilation, and a busy machine can delay any other.
        var times = new List<long>();
        for (var start = 0; start < 5; start++)
        {
            var clock = Stopwatch.StartNew();
            await using var zk = await Ensembles.StartAsync(new() { Servers = servers });
            using var client = await RawClient.ConnectAsync(zk.Servers[0]);
            await client.DoAsync(Ask.Create("/a"));
            times.Add(clock.ElapsedMilliseconds);
        }

        Assert.InRange(times.Min(), 0, 5_000);
        TestContext.Current.TestOutputHelper?.WriteLine($"{servers} servers: {string.Join(", ", times)} ms");
    }

    [Fact]
    public async Task When_the_leader_stops_another_takes_over_and_acknowledged_changes_are_kept()
    {
        await using var zk = await Ensembles.StartAsync(Three);
        var old = zk.Leader!;
        using (var client = await RawClient.ConnectAsync(old))
            await client.DoAsync(Ask.Create("/a", "kept"));
        await old.StopAsync();

        var leader = await zk.WaitForLeaderAsync(TestContext.Current.CancellationToken);
        Assert.NotSame(old, leader);
        Assert.False(old.IsRunning);
        foreach (var server in zk.Servers.Where(server => server != old))
        {
            using var client = await RawClient.ConnectAsync(server);
            Assert.Equal("kept", await client.DataOfAsync("/a"));
        }
    }

    [Fact]
    public async Task An_expired_session_loses_its_ephemerals_on_all_servers_and_can_not_be_resumed()
    {
        await using var zk = await Ensembles.StartAsync(Three);
        var follower = zk.Servers.First(server => !server.IsLeader);
        using var lost = await RawClient.ConnectAsync(follower);
        await lost.DoAsync(Ask.Create("/e", "", CreateMode.Ephemeral));
        await zk.ExpireSessionAsync(lost.SessionId, TestContext.Current.CancellationToken);

        foreach (var server in zk.Servers)
        {
            using var other = await RawClient.ConnectAsync(server);
            Assert.False(await other.ExistsAsync("/e"));
        }

        Assert.Equal(0, await lost.ReadToEndAsync());
        using var back = await lost.ComeBackAsync(follower);
        Assert.Equal(0, back.SessionId);
    }

    [Fact]
    public async Task Expiring_a_session_that_does_not_exist_throws()
    {
        await using var zk = await Ensembles.StartAsync(Three);
        await Assert.ThrowsAsync<InvalidOperationException>(() => zk.ExpireSessionAsync(4711, TestContext.Current.CancellationToken));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_call_that_finds_the_leader_giving_up_says_that_there_is_no_leader(bool expires)
    {
        var clock = new TestClock();
        await using var zk = await Ensembles.StartAsync(Three with { TimeProvider = clock });
        var step = TimeSpan.FromMilliseconds(1);

        // The new leader's ticks fall between those of the ensemble, so one of the calls below makes it give up.
        clock.Advance(step);
        await zk.Leader!.StopAsync();
        await zk.Servers.First(server => server.IsRunning && !server.IsLeader).CrashAsync();
        var said = new List<string>();
        while (zk.Leader is not null && said.Count < 1000)
        {
            clock.Advance(step);
            said.Add((await Assert.ThrowsAsync<InvalidOperationException>(
                () => expires ? zk.ExpireSessionAsync(4711) : zk.SetSequenceAsync("/absent", 1))).Message);
        }

        Assert.Equal([expires ? "there is no session 0x1267" : "there is no znode /absent", "there is no leader"], said.Distinct());
    }

    [Fact]
    public async Task A_frozen_leader_refuses_to_expire_a_session_and_does_not_do_it_later()
    {
        await using var zk = await Ensembles.StartAsync(Three);
        using var client = await RawClient.ConnectAsync(zk.Leader!);
        zk.Faults.Freeze(zk.Leader!);
        var refusal = await Assert.ThrowsAsync<InvalidOperationException>(() => zk.ExpireSessionAsync(client.SessionId));
        zk.Faults.Heal();

        Assert.True(await client.ExistsAsync("/zookeeper"));
        Assert.Equal("the leader is frozen by Faults.Freeze; call Faults.Heal first", refusal.Message);
    }

    [Fact]
    public async Task A_sequence_continues_from_the_given_number_on_every_server_and_after_a_restart()
    {
        await using var zk = await Ensembles.StartAsync(Three);
        using (var client = await RawClient.ConnectAsync(zk.Servers[0]))
        {
            await client.DoAsync(Ask.Create("/locks"));
            await zk.SetSequenceAsync("/locks", int.MaxValue - 2, TestContext.Current.CancellationToken);
            Assert.Equal("/locks/a-2147483645", await SequentialAsync(client));
        }

        foreach (var server in zk.Servers)
            await server.CrashAsync();
        foreach (var server in zk.Servers)
            await server.StartAsync();
        using var later = await RawClient.ConnectAsync(zk.Servers[2]);
        Assert.Equal("/locks/a-2147483646", await SequentialAsync(later));
        Assert.Equal("/locks/a-2147483647", await SequentialAsync(later));
        await Assert.ThrowsAsync<InvalidOperationException>(() => zk.SetSequenceAsync("/locks", 7, TestContext.Current.CancellationToken));
        await Assert.ThrowsAsync<InvalidOperationException>(() => zk.SetSequenceAsync("/no", 7, TestContext.Current.CancellationToken));
    }

    [Fact]
    public async Task A_restart_keeps_the_data_of_a_server_that_was_stopped_and_of_one_that_crashed()
    {
        await using var zk = await Ensembles.StartAsync();
        var server = zk.Servers[0];
        foreach (var (end, path) in new (Func<Task>, string)[] { (server.StopAsync, "/stopped"), (server.CrashAsync, "/crashed") })
        {
            using (var client = await RawClient.ConnectAsync(server))
                await client.DoAsync(Ask.Create(path, "kept"));
            await end();
            await Assert.ThrowsAsync<SocketException>(async () => await server.ConnectAsync(TestContext.Current.CancellationToken));
            await server.StartAsync();
            using var again = await RawClient.ConnectAsync(server);
            Assert.Equal("kept", await again.DataOfAsync(path));
        }
    }

    [Fact]
    public async Task A_session_outlives_the_restart_of_its_server()
    {
        await using var zk = await Ensembles.StartAsync(new() { TimeProvider = new TestClock() });
        using var client = await RawClient.ConnectAsync(zk.Servers[0]);
        await client.DoAsync(Ask.Create("/e", "", CreateMode.Ephemeral));
        await zk.Servers[0].StopAsync();
        await zk.Servers[0].StartAsync();

        using var back = await client.ComeBackAsync(zk.Servers[0]);
        Assert.Equal(client.SessionId, back.SessionId);
        using var another = await RawClient.ConnectAsync(zk.Servers[0]);
        Assert.NotEqual(client.SessionId, another.SessionId);
        Assert.True(await another.ExistsAsync("/e"));
    }

    [Fact]
    public async Task A_server_that_was_down_for_long_receives_the_changes_it_missed()
    {
        await using var zk = await Ensembles.StartAsync(Three);
        var away = zk.Servers.First(server => !server.IsLeader);
        await away.CrashAsync();
        using (var client = await RawClient.ConnectAsync(zk.Leader!))
        {
            await client.DoAsync(Ask.Create("/p"));
            for (var i = 0; i < 1200; i++)
                await client.DoAsync(Ask.SetData("/p", $"{i}"));
        }

        await away.StartAsync();
        using var reader = await RawClient.ConnectAsync(away);
        Assert.Equal("1199", await reader.DataOfAsync("/p"));
    }

    [Fact]
    public async Task The_same_seed_clock_and_calls_give_the_same_run()
    {
        var first = await RunAsync();
        Assert.Contains(first, line => line.Contains("crashes", StringComparison.Ordinal));
        Assert.Equal(first, await RunAsync());

        static async Task<List<string>> RunAsync()
        {
            var clock = new TestClock();
            var lines = new List<string>();
            await using var zk = await Ensembles.StartAsync(new() { Servers = 5, Seed = 7, TimeProvider = clock, Log = lines.Add });
            using var client = await RawClient.ConnectAsync(zk.Servers[1]);
            await client.DoAsync(Ask.Create("/e", "", CreateMode.Ephemeral));
            zk.Faults.Delay(TimeSpan.FromMilliseconds(3));
            await zk.Leader!.CrashAsync();
            clock.Advance(TimeSpan.FromMinutes(1));
            lines.Add($"session 0x{client.SessionId:x}, up to 0x{zk.Leader!.LastZxid:x}");
            return lines;
        }
    }

    [Fact]
    public async Task Many_ensembles_run_in_parallel()
    {
        await Parallel.ForEachAsync(Enumerable.Range(0, 30), TestContext.Current.CancellationToken, async (number, cancellation) =>
        {
            await using var zk = await TestEnsemble.StartAsync(new() { Servers = 1 + (number % 3) }, cancellation);
            using var client = await RawClient.ConnectAsync(zk.Servers[0]);
            await client.DoAsync(Ask.Create("/a", $"{number}"));
            using var other = await RawClient.ConnectAsync(zk.Servers[^1]);
            Assert.Equal($"{number}", await other.DataOfAsync("/a"));
        });
    }

    private static async Task<string> SequentialAsync(RawClient client) =>
        (await client.DoAsync(Ask.Create("/locks/a-", "", CreateMode.PersistentSequential))).Read().String();
}

using System.Buffers.Binary;
using Quoll.Protocol;
using Quoll.Testing;

namespace Quoll.Tests.Testing;

public sealed class ClientStreamTests
{
    private const int Requests = 500;

    [Fact]
    public async Task A_client_that_does_not_read_can_not_write_until_it_reads()
    {
        await using var zk = await Ensembles.StartAsync();
        using var client = await RawClient.ConnectAsync(zk.Servers[0]);
        await client.DoAsync(Ask.Create("/large", new string('x', 100_000)));

        // The answers have 50 MB. While 1 MB of them is unread, the server reads no more requests.
        var ask = Ask.GetData("/large");
        var writing = WriteAllAsync();
        for (var i = 0; i < Requests; i++)
            Assert.Equal(100_004 + 68, (await client.ReceiveAsync()).Body.Length);
        await writing;

        async Task WriteAllAsync()
        {
            for (var i = 0; i < Requests; i++)
                await client.SendAsync(ask);
        }
    }

    [Fact]
    public async Task A_waiting_write_can_be_cancelled_and_ends_with_its_connection()
    {
        await using var zk = await Ensembles.StartAsync(new() { TimeProvider = new TestClock() });
        var server = zk.Servers[0];
        using var given = await server.ConnectAsync(TestContext.Current.CancellationToken);
        using var broken = await server.ConnectAsync(TestContext.Current.CancellationToken);
        zk.Faults.Freeze(server);
        using var timeout = new CancellationTokenSource();
        var waiting = given.WriteAsync(new byte[100_000], timeout.Token);
        var ending = broken.WriteAsync(new byte[100_000], TestContext.Current.CancellationToken);
        Assert.False(waiting.IsCompleted);
        Assert.False(ending.IsCompleted);
        await timeout.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(async () => await waiting);
        await server.CrashAsync();
        await ending;
        await Assert.ThrowsAsync<IOException>(async () => await broken.WriteAsync(new byte[1], TestContext.Current.CancellationToken));
    }

    [Fact]
    public async Task The_clock_waits_for_a_write_that_has_got_room()
    {
        var clock = new TestClock();
        await using var zk = await Ensembles.StartAsync(new() { TimeProvider = clock });
        zk.Faults.DelayClients(TimeSpan.FromMilliseconds(1));
        for (var round = 0; round < 100; round++)
        {
            // The first part of a long frame.
            var bytes = new Bytes().Int(200_000).Buffer(new byte[100_000]).ToArray();
            using var stream = await zk.Servers[0].ConnectAsync(TestContext.Current.CancellationToken);
            var writing = stream.WriteAsync(bytes, TestContext.Current.CancellationToken).AsTask();
            Assert.False(writing.IsCompleted);

            clock.Advance(TimeSpan.FromMilliseconds(1));

            Assert.True(writing.IsCompletedSuccessfully);
        }
    }

    [Fact]
    public async Task A_frame_that_is_too_long_ends_the_connection()
    {
        await using var zk = await Ensembles.StartAsync();
        using var stream = await zk.Servers[0].ConnectAsync(TestContext.Current.CancellationToken);
        await stream.WriteAsync(new Bytes().Int(0x100000).ToArray(), TestContext.Current.CancellationToken);
        await Assert.ThrowsAsync<IOException>(
            async () => await stream.ReadExactlyAsync(new byte[1], TestContext.Current.CancellationToken));
    }

    [Fact]
    public async Task Requests_that_arrive_byte_by_byte_are_served()
    {
        await using var zk = await Ensembles.StartAsync();
        using var stream = await zk.Servers[0].ConnectAsync(TestContext.Current.CancellationToken);
        var connect = new Bytes().Int(0).Long(0).Int(10_000).Long(0).Buffer(new byte[16]).Bool(false).ToArray();
        foreach (var part in new Bytes().Buffer(connect).ToArray())
            await stream.WriteAsync(new[] { part }, TestContext.Current.CancellationToken);
        var answer = new byte[4 + 37];
        await stream.ReadExactlyAsync(answer, TestContext.Current.CancellationToken);
        Assert.NotEqual(0, BinaryPrimitives.ReadInt64BigEndian(answer.AsSpan(12)));   // the session's id
    }

    [Fact]
    public async Task Many_clients_are_served_in_parallel()
    {
        await using var zk = await Ensembles.StartAsync(new() { Servers = 3 });
        using (var client = await RawClient.ConnectAsync(zk.Servers[0]))
            await client.DoAsync(Ask.Create("/p"));
        await Parallel.ForEachAsync(Enumerable.Range(0, 24), TestContext.Current.CancellationToken, async (number, _) =>
        {
            using var client = await RawClient.ConnectAsync(zk.Servers[number % 3]);
            for (var i = 0; i < 50; i++)
                await client.DoAsync(Ask.Create("/p/n-", "", CreateMode.PersistentSequential));
        });

        using var reader = await RawClient.ConnectAsync(zk.Servers[1]);
        Assert.Equal(24 * 50, (await reader.DoAsync(Ask.GetChildren("/p"))).Read().Strings().Length);
    }
}

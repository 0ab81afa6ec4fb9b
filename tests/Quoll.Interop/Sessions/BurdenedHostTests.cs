using System.Diagnostics;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using Quoll.Client;
using Quoll.Interop.Clients;
using Quoll.Interop.Security;
using Quoll.Interop.Servers;

namespace Quoll.Interop.Sessions;

/// <summary>Programs that block their pool, or lack memory. <see cref="BurdenedProgram"/> has their checks.</summary>
[Trait("server", "Quoll")]
public sealed class BurdenedHostTests
{
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(90);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Beside_a_blocked_pool_a_client_resumes_its_session_and_sends_large_writes(bool usesTls)
    {
        using var authority = new TestAuthority();
        var port = LoopbackPorts.Free();
        await using var server = await StartAsync(
            $"secureClientPort={port}", "secureClientPortAddress=127.0.0.1",
            $"ssl.keyStore.location={authority.Issue("CN=server", ["localhost"])}",
            $"ssl.trustStore.location={authority.Trust}");
        using var program = usesTls
            ? Play(nameof(BurdenedProgram.Resume), $"localhost:{port}", authority.Trust, authority.Issue("CN=shop", []))
            : Play(nameof(BurdenedProgram.Resume), server.Address);
        await program.ExpectAsync("ok blocked");

        server.Kill();
        await server.StartAsync();

        await program.ExpectAsync("ok resumed");
        await using var client = await ZooKeeperClient.ConnectAsync(server.Address);
        await Deadline.UntilAsync(
            WaitTimeout, "all writes arrive",
            async () => (await client.ExistsAsync("/data"))?.Version == BurdenedProgram.LargeWrites);
        await program.FinishAsync();
    }

    [Theory]
    [InlineData(nameof(BurdenedProgram.PileUpReplies)), InlineData(BurdenedProgram.WithWatches)]
    public async Task Replies_that_wait_for_a_blocked_pool_are_limited_and_do_not_cost_the_lock(string scene)
    {
        await using var server = await StartAsync();
        using var program = Play(scene, server.Address);

        await program.FinishAsync();
    }

    [Fact]
    public async Task Many_clients_lose_their_leases_and_reconnect_although_no_thread_starts_and_a_listener_blocks()
    {
        await using var server = await StartAsync("maxClientCnxns=0");
        using var program = Play(nameof(BurdenedProgram.LoseManyLeases), server.Address);
        await program.ExpectAsync("ok blocked");

        server.Suspend();
        await program.ExpectAsync("ok lost");
        server.Resume();

        await program.FinishAsync();
    }

    [Fact]
    public async Task Beside_a_blocked_pool_Dispose_returns_and_frees_the_lock()
    {
        await using var server = await StartAsync();
        using var program = Play(nameof(BurdenedProgram.Close), server.Address);

        await program.FinishAsync();

        await using var client = await ZooKeeperClient.ConnectAsync(server.Address);
        await Deadline.UntilAsync(
            WaitTimeout, "the lock is free",
            async () => await client.ExistsAsync("/lock") is null or { NumChildren: 0 });
    }

    [Fact]
    public async Task A_listener_of_the_metrics_that_throws_does_not_end_the_process()
    {
        await using var server = await StartAsync();
        using var program = Play(nameof(BurdenedProgram.FailInListeners), server.Address);

        await program.FinishAsync();
    }

    [Theory]
    [InlineData(nameof(BurdenedProgram.LoseLease))]
    [InlineData(BurdenedProgram.OwnClock)]
    [InlineData(nameof(BurdenedProgram.JamCallbacks))]
    public async Task Beside_a_blocked_pool_and_blocking_callbacks_all_tokens_fire_if_the_server_freezes(string scene)
    {
        await using var server = await StartAsync();
        using var program = Play(scene, server.Address);
        await program.ExpectAsync("ok blocked");

        server.Suspend();

        await program.FinishAsync();
        server.Resume();
    }

    // The smaller heap cannot hold the reply's 20 MB, and the larger one cannot also hold its names.
    [Theory]
    [InlineData(32)]
    [InlineData(72)]
    public async Task A_reply_that_does_not_fit_into_the_heap_fails_only_its_request(int megabytes)
    {
        await using var server = await StartAsync();
        await using var client = await ZooKeeperClient.ConnectAsync(server.Address);
        var name = new string('x', 100_000);
        await Task.WhenAll(Enumerable.Range(0, 200).Select(i => client.CreateAsync($"/data/{name}{i}").AsTask()));
        var command = new ProcessStartInfo(
            TestProgram.File, [BurdenedProgram.Verb, nameof(BurdenedProgram.ReadTooMuch), server.Address]);
        command.Environment["DOTNET_GCHeapHardLimit"] = $"{megabytes << 20:x}";

        using var program = ClientProgram.Start(command);

        await program.FinishAsync();
    }

    [Fact]
    public async Task Attempts_that_hang_in_the_programs_code_keep_at_most_eight_threads()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var released = new TaskCompletionSource();
        var entered = 0;
        await using var client = new ZooKeeperClient(new ZooKeeperClientOptions
        {
            ConnectionString = $"{listener.LocalEndpoint}",
            ConnectTimeout = TimeSpan.FromMilliseconds(100),
            RequestTimeout = TimeSpan.FromMilliseconds(50),
            MaxReconnectDelay = TimeSpan.FromMilliseconds(50),
            Tls = () =>
            {
                Interlocked.Increment(ref entered);
                released.Task.Wait();
                return new SslClientAuthenticationOptions();
            },
        });

        await Deadline.UntilAsync(WaitTimeout, "an attempt gets no thread", async () =>
        {
            var failure = await Assert.ThrowsAsync<RequestTimeoutException>(async () => await client.ExistsAsync("/"));
            return Volatile.Read(ref entered) >= 8 && failure.Message.Contains("a thread", StringComparison.Ordinal);
        });

        Assert.Equal(8, Volatile.Read(ref entered));
        released.SetResult();
    }

    private static async Task<ServerProcess> StartAsync(params string[] settings)
    {
        var server = await ServerProcess.StartAsync(ServerKind.Quoll, settings);
        await using var client = await ZooKeeperClient.ConnectAsync(server.Address);
        await client.CreateAsync("/data");
        return server;
    }

    private static ClientProgram Play(string scene, params string[] arguments) =>
        ClientProgram.Start(TestProgram.File, [BurdenedProgram.Verb, scene, .. arguments]);
}

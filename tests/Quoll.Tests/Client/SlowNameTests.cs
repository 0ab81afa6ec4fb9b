using System.Net.Sockets;
using Quoll.Client;
using Quoll.Testing;
using Quoll.Tests.Protocol;
using Quoll.Tests.Testing;

namespace Quoll.Tests.Client;

/// <summary>A client with the default connection, whose name servers are slow or down.</summary>
[Trait(Tier.Trait, Tier.Features)]
public sealed class SlowNameTests : IAsyncLifetime
{
    private readonly NameServers _dns = new();
    private TestEnsemble _zk = null!;
    private ZooKeeperClient _client = null!;

    public async ValueTask InitializeAsync() => _zk = await Ensembles.StartAsync(new() { ListenOnLoopback = true });

    public async ValueTask DisposeAsync()
    {
        _dns.Dispose();
        await _client.DisposeAsync();
        await _zk.DisposeAsync();
    }

    [Fact]
    public async Task Attempts_share_the_lookups_of_all_names_and_say_that_they_wait_for_them()
    {
        _dns.Hold();
        Connect("zk1", "zk2", "zk3");

        await UntilAsync(
            () => _client.LastAttempt?.Contains(": the lookup of the name zk") == true && _dns.Asked.Count > 2);
        Assert.Equal(["zk1", "zk2", "zk3"], _dns.Asked.Order());
        _dns.Release();

        Assert.NotNull(await _client.ExistsAsync("/"));
    }

    [Theory]
    [InlineData(false), InlineData(true)]
    public async Task A_session_is_resumed_at_the_last_address(bool hangs)
    {
        var session = await Connect("zk1").GetSessionAsync();
        _dns.Clock.Advance(TimeSpan.FromDays(1));
        _dns.Error = SocketError.TryAgain;
        if (hangs)
            _dns.Hold();

        _zk.Faults.BreakAtMessage(1);
        await _client.ExistsAsync("/");

        Assert.Same(session, _client.Session);
        Assert.True(_dns.Asked.Count > 1);
    }

    [Fact]
    public async Task A_session_moves_without_a_name_server_to_a_name_that_it_has_never_used()
    {
        string[] names = ["zk1", "zk2", "zk3"];
        var session = await Connect(names).GetSessionAsync();
        await UntilAsync(() => names.All(_dns.Memory.Knows));
        _dns.Error = SocketError.TryAgain;

        foreach (var name in names)
        {
            _client.SetServers($"{name}:{_zk.Servers[0].EndPoint!.Port}");
            await _client.ExistsAsync("/");
        }

        Assert.Same(session, _client.Session);
    }

    [Fact]
    public async Task Another_ensemble_at_an_old_address_does_not_end_the_session()
    {
        var session = await Connect("zk1").GetSessionAsync();
        _dns.Clock.Advance(TimeSpan.FromDays(1));
        _dns.Error = SocketError.TryAgain;
        await using var other = await Ensembles.StartAsync(new() { ListenOnLoopback = true });

        // That ensemble is further ahead, and its session has ended.
        await using (var writer = other.CreateClient())
            await Task.WhenAll(Enumerable.Range(0, 20).Select(each => writer.CreateAsync($"/{each}").AsTask()));

        _client.SetServers($"zk1:{other.Servers[0].EndPoint!.Port}");
        await UntilAsync(() => _client.LastAttempt?.Contains("does not know the session") == true);
        _client.SetServers($"zk1:{_zk.Servers[0].EndPoint!.Port}");

        await _client.ExistsAsync("/");
        Assert.Same(session, _client.Session);
    }

    [Fact]
    public async Task A_new_session_waits_for_a_new_answer()
    {
        await _dns.Memory.RequireAsync("zk1", CancellationToken.None);
        _dns.Clock.Advance(TimeSpan.FromSeconds(31));
        _dns.Error = SocketError.TryAgain;

        Connect("zk1");
        await UntilAsync(() => _client.LastAttempt?.Contains("the lookup of the name zk1 has failed") == true);
        Assert.Null(_client.Session);
        _dns.Error = SocketError.Success;

        Assert.NotNull(await _client.ExistsAsync("/"));
    }

    private static async Task UntilAsync(Func<bool> holds) =>
        Assert.True(await Task.Run(() => SpinWait.SpinUntil(holds, TimeSpan.FromMinutes(1))));

    private ZooKeeperClient Connect(params string[] names) => _client = new ZooKeeperClient(new ZooKeeperClientOptions
    {
        ConnectionString = string.Join(',', names.Select(name => $"{name}:{_zk.Servers[0].EndPoint!.Port}")),
        ConnectTimeout = TimeSpan.FromSeconds(2),
        RequestTimeout = TimeSpan.FromMinutes(1),
        Names = _dns.Memory,
    });
}

using System.Net;
using System.Net.Sockets;
using Quoll.Protocol;

namespace Quoll.Tests.Protocol;

public sealed class NameMemoryTests : IDisposable
{
    private static readonly IPAddress[] First = [IPAddress.Parse("10.0.0.1")];
    private static readonly IPAddress[] Second = [IPAddress.Parse("10.0.0.2")];
    private readonly NameServers _dns = new() { Addresses = First };

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    private NameMemory Names => _dns.Memory;

    public void Dispose() => _dns.Dispose();

    [Theory]
    [InlineData(SocketError.TryAgain), InlineData(SocketError.HostNotFound)]
    public async Task A_server_keeps_the_last_addresses_whatever_the_name_servers_say(SocketError error)
    {
        Assert.Equal(First, await Names.FindAsync("zk1", Stop));
        _dns.Clock.Advance(TimeSpan.FromDays(1));

        _dns.Error = error;
        await Names.Begin("zk1").Done;

        Assert.Equal(First, await Names.FindAsync("zk1", Stop));
        Assert.Empty(await Names.FindAsync("zk2", Stop));
    }

    [Fact]
    public async Task Callers_share_one_lookup_and_its_late_answer_is_kept()
    {
        await Names.FindAsync("zk1", Stop);
        _dns.Hold();
        Assert.Equal(First, await Names.FindAsync("zk1", Stop));
        Assert.Equal(First, await Names.RequireAsync("zk1", Stop));

        var late = Names.Begin("zk1");
        _dns.Addresses = Second;
        _dns.Release();
        await late.Done;
        Assert.Equal(2, _dns.Asked.Count);
        _dns.Hold();

        Assert.Equal(Second, await Names.RequireAsync("zk1", Stop));
    }

    [Theory]
    [InlineData(SocketError.TryAgain, 31), InlineData(SocketError.HostNotFound, 0)]
    public async Task A_command_uses_neither_an_old_answer_nor_a_deleted_name(SocketError error, int seconds)
    {
        await Names.RequireAsync("zk1", Stop);
        _dns.Clock.Advance(TimeSpan.FromSeconds(seconds));
        _dns.Error = error;
        await Names.Begin("zk1").Done;

        var failure = await Assert.ThrowsAsync<SocketException>(() => Names.RequireAsync("zk1", Stop));

        Assert.StartsWith("the lookup of the name zk1 has failed", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_wait_that_is_cancelled_names_the_lookup()
    {
        _dns.Hold();

        var failure = await Assert.ThrowsAsync<UnfinishedLookupException>(() => Names.RequireAsync("zk1", new(true)));

        Assert.Equal("the lookup of the name zk1 has not finished", failure.Message);
    }

    [Fact]
    public async Task Nobody_waits_for_the_lookup_that_follows_a_slow_one()
    {
        var patience = TimeSpan.FromSeconds(2);
        _dns.Hold();
        var slow = Names.Begin("zk1");
        _dns.Clock.Advance(TimeSpan.FromSeconds(5));
        _dns.Release();
        await slow.Done;
        _dns.Hold();

        Assert.Equal(TimeSpan.Zero, Names.Begin("zk1").Left(patience));
        Assert.Equal(patience, Names.Begin("zk2").Left(patience));
    }

    [Fact]
    public async Task A_known_name_is_recalled_without_waiting_for_the_name_servers()
    {
        Assert.Equal(First, await Names.RecallAsync("zk1", Stop));
        _dns.Hold();

        var recalled = Names.RecallAsync("zk1", Stop);

        Assert.True(recalled.IsCompleted);
        Assert.Equal(First, await recalled);
    }

    [Fact]
    public async Task An_IP_address_is_not_looked_up()
    {
        Assert.Equal(Second, await Names.FindAsync("10.0.0.2", Stop));
        Assert.Empty(_dns.Asked);
    }
}

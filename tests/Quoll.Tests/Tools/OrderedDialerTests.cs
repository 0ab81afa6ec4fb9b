using System.Diagnostics;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Text;
using Quoll.Tests.Protocol;
using Quoll.Tools.StatusClient;

namespace Quoll.Tests.Tools;

public sealed class OrderedDialerTests
{
    private readonly OrderedDialer _dialer;
    private IPAddress[] _resolved = [];

    public OrderedDialerTests() => _dialer = new() { Resolve = (_, _) => Task.FromResult(_resolved) };

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_second_address_starts_after_a_lost_SYN_would_be_repeated_and_is_then_kept()
    {
        using var name = Resolved("silent open");
        var start = Stopwatch.GetTimestamp();

        Assert.Equal(name.Addresses[1], await ReachedAsync(name, Stop));
        Assert.True(Stopwatch.GetElapsedTime(start) > TimeSpan.FromSeconds(1.1));

        name.Open(0);
        Assert.Equal(name.Addresses[1], await ReachedAsync(name, Stop));
    }

    [Fact]
    public async Task A_kept_address_that_refuses_is_replaced_in_the_same_call()
    {
        using var name = Resolved("open open");
        Assert.Equal(name.Addresses[0], await ReachedAsync(name, Stop));

        name.Close(0);

        Assert.Equal(name.Addresses[1], await ReachedAsync(name, Stop));
    }

    [Fact]
    public async Task A_kept_address_that_falls_silent_fails_only_one_call()
    {
        using var name = Resolved("open open");
        Assert.Equal(name.Addresses[0], await ReachedAsync(name, Stop));
        name.Silence(0);
        using var timeout = new CancellationTokenSource();

        var failing = ReachedAsync(name, timeout.Token);
        await timeout.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => failing);
        Assert.Equal(name.Addresses[1], await ReachedAsync(name, Stop));
    }

    // Another server may have got the old address.
    [Fact]
    public async Task An_address_is_kept_in_any_order_but_only_while_it_belongs_to_the_name()
    {
        using var name = Resolved("open open");
        Assert.Equal(name.Addresses[0], await ReachedAsync(name, Stop));

        _resolved = [name.Addresses[1], name.Addresses[0]];
        Assert.Equal(name.Addresses[0], await ReachedAsync(name, Stop));

        _resolved = [name.Addresses[1]];
        Assert.Equal(name.Addresses[1], await ReachedAsync(name, Stop));
    }

    [Fact]
    public async Task TLS_asks_for_the_name_and_a_failed_handshake_closes_the_connection()
    {
        using var name = Resolved("closed open");
        using var cancel = new CancellationTokenSource();
        var opening = new FourLetterWord(() => new SslClientAuthenticationOptions()) { Dialer = _dialer }
            .OpenAsync($"zk.example:{name.Port}", cancel.Token);
        await using var server = new NetworkStream(await name.AcceptAsync(1), ownsSocket: true);
        using var hello = new MemoryStream();
        await server.ReadExactlyAsync(new byte[1], Stop);

        await cancel.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => opening);
        await server.CopyToAsync(hello, Stop);
        Assert.Contains("zk.example", Encoding.Latin1.GetString(hello.ToArray()), StringComparison.Ordinal);
    }

    private LoopbackName Resolved(string kinds)
    {
        var name = new LoopbackName(kinds);
        _resolved = name.Addresses;
        return name;
    }

    private async Task<IPAddress> ReachedAsync(LoopbackName name, CancellationToken stop)
    {
        await using var stream = (NetworkStream)await _dialer.ConnectAsync("zk.example", name.Port, stop);
        return ((IPEndPoint)stream.Socket.RemoteEndPoint!).Address;
    }
}

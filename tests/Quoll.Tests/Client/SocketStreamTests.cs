using System.Net;
using System.Net.Sockets;
using Quoll.Client.Session;
using Quoll.Tests.Protocol;

namespace Quoll.Tests.Client;

/// <summary>The cases of <see cref="AddressRaceTests"/>, on the default connection.</summary>
public sealed class SocketStreamTests
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    [Theory]
    [InlineData("silent open", 1), InlineData("silent closed silent open", 3), InlineData("closed open", 1)]
    public async Task A_silent_or_closed_address_does_not_hide_the_next(string kinds, int winner)
    {
        using var name = new LoopbackName(kinds);

        await using var stream = await OpenAsync(name.Addresses, name.Port);

        await AssertLeadsToAsync(stream, name, winner);
    }

    // The first address answers a repeated SYN.
    [Fact]
    public async Task A_slow_address_still_wins_after_the_next_has_started()
    {
        using var name = new LoopbackName("silent closed");
        var opening = OpenAsync(name.Addresses, name.Port);
        Assert.True(SpinWait.SpinUntil(() => name.IsCalled(0), Patience));

        name.Open(0);

        await using var stream = await opening;
        await AssertLeadsToAsync(stream, name, 0);
    }

    [Theory]
    [InlineData("silent silent"), InlineData("silent silent open")]
    public async Task No_attempt_outlasts_the_race(string kinds)
    {
        using var name = new LoopbackName(kinds);
        using var cancel = new CancellationTokenSource();
        var opening = OpenAsync(name.Addresses, name.Port, cancel.Token);

        if (name.Addresses.Length == 2)
        {
            Assert.True(SpinWait.SpinUntil(() => name.IsCalled(0) && name.IsCalled(1), Patience));
            await cancel.CancelAsync();
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => opening);
        }
        else
        {
            await (await opening).DisposeAsync();
        }

        // A child process that another test is starting may hold the sockets for a moment.
        Assert.True(SpinWait.SpinUntil(() => !name.IsCalled(0) && !name.IsCalled(1), Patience));
    }

    [Fact]
    public async Task The_error_says_whether_all_addresses_refuse_or_there_is_none()
    {
        using var name = new LoopbackName("closed closed");

        var refused = await Assert.ThrowsAsync<SocketException>(() => OpenAsync(name.Addresses, name.Port));
        var none = await Assert.ThrowsAsync<SocketException>(() => OpenAsync([], 1));

        Assert.Equal(SocketError.ConnectionRefused, refused.SocketErrorCode);
        Assert.Equal(SocketError.HostNotFound, none.SocketErrorCode);
    }

    [Fact]
    public async Task An_IPv4_address_may_be_written_as_IPv6()
    {
        using var name = new LoopbackName("open");

        await using var stream = await OpenAsync([name.Addresses[0].MapToIPv6()], name.Port);

        await AssertLeadsToAsync(stream, name, 0);
    }

    private static Task<SocketStream> OpenAsync(IPAddress[] addresses, int port, CancellationToken stop = default) =>
        Task.Factory.StartNew(
            () => SocketStream.Open(addresses, port, stop), CancellationToken.None, TaskCreationOptions.LongRunning,
            TaskScheduler.Default).WaitAsync(Patience, CancellationToken.None);

    private static async Task AssertLeadsToAsync(SocketStream stream, LoopbackName name, int index)
    {
        using var accepted = await name.AcceptAsync(index).WaitAsync(Patience);
        stream.Write([1]);
        Assert.Equal(1, await accepted.ReceiveAsync(new byte[1].AsMemory()).AsTask().WaitAsync(Patience));
    }
}

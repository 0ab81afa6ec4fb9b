using System.Net;
using System.Net.Sockets;
using Quoll.Protocol;

namespace Quoll.Tests.Protocol;

public sealed class AddressRaceTests
{
    private static readonly TimeSpan Never = Timeout.InfiniteTimeSpan;
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("silent open")]
    [InlineData("silent closed silent open")]
    public async Task A_silent_address_does_not_hide_the_next(string kinds)
    {
        using var name = new LoopbackName(kinds);

        Assert.Equal(name.Addresses[^1], await WinnerAsync(name, AddressRace.Delay));
    }

    [Fact]
    public async Task A_refusal_starts_the_next_address_without_a_delay()
    {
        using var name = new LoopbackName("closed open open");

        Assert.Equal(name.Addresses[1], await WinnerAsync(name, Never));
        Assert.False(name.HasCaller(2));
    }

    // The first address answers the repeated SYN, a second later.
    [Theory]
    [InlineData("silent silent")]
    [InlineData("silent closed")]
    public async Task A_slow_address_still_wins_after_the_next_has_started(string kinds)
    {
        using var name = new LoopbackName(kinds);

        var winner = WinnerAsync(name, TimeSpan.Zero);
        name.Open(0);

        Assert.Equal(name.Addresses[0], await winner);
    }

    [Fact]
    public async Task A_lost_SYN_does_not_change_the_address_during_the_head_start()
    {
        using var name = new LoopbackName("closed silent open");
        var isLost = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);

        var race = AddressRace.RunAsync(name.Addresses, Never, (address, lost) =>
        {
            var attempt = OpenAsync(address, name.Port, lost);
            if (address.Equals(name.Addresses[1]))
                isLost.SetResult();
            return attempt;
        }, Stop);
        await isLost.Task;
        name.Open(1);

        var (connection, winner) = await race.WaitAsync(Patience, Stop);
        await connection.DisposeAsync();
        Assert.Equal(name.Addresses[1], winner);
        Assert.False(name.HasCaller(2));
    }

    [Fact]
    public async Task A_loser_that_has_connected_is_closed_without_a_byte()
    {
        using var name = new LoopbackName("open open");
        var both = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var count = 0;

        var (connection, winner) = await AddressRace.RunAsync(name.Addresses, TimeSpan.Zero, async (address, _) =>
        {
            var stream = await OpenAsync(address, name.Port, Stop);
            if (Interlocked.Increment(ref count) == 2)
                both.SetResult();
            await both.Task;
            return stream;
        }, Stop);

        await using (connection)
        {
            var won = Array.IndexOf(name.Addresses, winner);
            using var kept = await name.AcceptAsync(won);
            using var loser = await name.AcceptAsync(1 - won);
            await connection.WriteAsync(new byte[1], Stop);
            Assert.Equal(1, await kept.ReceiveAsync(new byte[1].AsMemory(), Stop));
            Assert.Equal(0, await loser.ReceiveAsync(new byte[1].AsMemory(), Stop).AsTask().WaitAsync(Patience, Stop));
        }
    }

    [Fact]
    public async Task A_cancellation_ends_all_attempts()
    {
        using var name = new LoopbackName("silent silent");
        using var cancel = new CancellationTokenSource();
        var attempts = new List<Task<NetworkStream>>();
        var both = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);

        var race = AddressRace.RunAsync(name.Addresses, TimeSpan.Zero, (address, lost) =>
        {
            attempts.Add(OpenAsync(address, name.Port, lost));
            if (attempts.Count == 2)
                both.SetResult();
            return attempts[^1];
        }, cancel.Token);
        await both.Task;
        await cancel.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => race);
        Assert.All(attempts, attempt => Assert.True(attempt.IsCanceled));
    }

    [Fact]
    public async Task The_error_says_whether_all_addresses_refuse_or_there_is_none()
    {
        using var name = new LoopbackName("closed closed");

        var refused = await Assert.ThrowsAsync<SocketException>(() => WinnerAsync(name, Never));
        var none = await Assert.ThrowsAsync<SocketException>(() => AddressRace.OpenAsync([], 1, Never, Stop));

        Assert.Equal(SocketError.ConnectionRefused, refused.SocketErrorCode);
        Assert.Equal(SocketError.HostNotFound, none.SocketErrorCode);
    }

    [Fact]
    public async Task An_IPv4_address_may_be_written_as_IPv6()
    {
        using var name = new LoopbackName("open");

        await using var connection = await OpenAsync(name.Addresses[0].MapToIPv6(), name.Port, Stop);

        Assert.Equal(new IPEndPoint(name.Addresses[0], name.Port), connection.Socket.RemoteEndPoint);
    }

    // The dialer's sockets take part in the race, and two files only bind ports.
    [Fact]
    public void No_other_code_opens_a_TCP_connection() => Assert.Equal(
        ["AddressRace.cs", "Dialer.cs", "LoopbackPort.cs", "Port.cs"],
        Repository.CodeBelow("src")
            .Where(file => file.Text.Contains("SocketType.Stream", StringComparison.Ordinal)
                || file.Text.Contains("TcpClient", StringComparison.Ordinal))
            .Select(file => Path.GetFileName(file.Path)).Order());

    private static async Task<NetworkStream> OpenAsync(IPAddress address, int port, CancellationToken stop) =>
        (await AddressRace.OpenAsync([address], port, Never, stop)).Connection;

    private static async Task<IPAddress> WinnerAsync(LoopbackName name, TimeSpan headStart)
    {
        var (connection, address) =
            await AddressRace.OpenAsync(name.Addresses, name.Port, headStart, Stop).WaitAsync(Patience, Stop);
        await connection.DisposeAsync();
        return address;
    }
}

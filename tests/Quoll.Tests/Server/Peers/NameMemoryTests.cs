using System.Net;
using System.Net.Sockets;
using Quoll.Server.Ports;

namespace Quoll.Tests.Server.Peers;

public sealed class NameMemoryTests
{
    private static readonly IPAddress[] First = [IPAddress.Parse("10.0.0.1")];
    private static readonly IPAddress[] Second = [IPAddress.Parse("10.0.0.2")];
    private Func<Task<IPAddress[]>> _answer = () => Task.FromResult(First);

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_last_known_addresses_are_used_while_no_name_server_answers()
    {
        var names = new NameMemory(_ => _answer());
        Assert.Equal(First, await names.FindAsync("zk1", Stop));

        _answer = () => throw new SocketException((int)SocketError.TryAgain);
        Assert.Equal(First, await names.FindAsync("zk1", Stop));
        Assert.Empty(await names.FindAsync("zk2", Stop));

        var late = new TaskCompletionSource<IPAddress[]>();
        _answer = () => late.Task;
        Assert.Equal(First, await names.FindAsync("zk1", Stop));

        // A late answer counts the next time.
        late.SetResult(Second);
        _answer = () => Task.FromResult(Second);
        Assert.Equal(Second, await names.FindAsync("zk1", Stop));
    }

    [Fact]
    public async Task A_known_name_is_recalled_without_waiting_for_the_name_servers()
    {
        var names = new NameMemory(_ => _answer());
        Assert.Equal(First, await names.RecallAsync("zk1", Stop));
        _answer = () => new TaskCompletionSource<IPAddress[]>().Task;

        var recalled = names.RecallAsync("zk1", Stop);

        Assert.True(recalled.IsCompleted);
        Assert.Equal(First, await recalled);
    }

    [Fact]
    public async Task An_IP_address_is_not_looked_up()
    {
        var names = new NameMemory(_ => throw new InvalidOperationException("the address was looked up"));

        Assert.Equal(First, await names.FindAsync("10.0.0.1", Stop));
    }
}

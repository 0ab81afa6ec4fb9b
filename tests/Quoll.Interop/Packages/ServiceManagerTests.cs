using System.Net.Sockets;
using System.Text;
using Quoll.Interop.Servers;

namespace Quoll.Interop.Packages;

/// <summary>A server reports its state to systemd. Here, the test opens the socket.</summary>
public sealed class ServiceManagerTests
{
    [Fact]
    public async Task A_server_reports_its_start_its_state_and_its_end_to_the_service_manager()
    {
        using var directory = new TempDirectory();
        using var manager = new Socket(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified);
        manager.Bind(new UnixDomainSocketEndPoint(directory.File("notify")));
        var environment = new Dictionary<string, string> { ["NOTIFY_SOCKET"] = directory.File("notify"), ["WATCHDOG_USEC"] = "100000" };
        await using var server = await ServerProcess.StartAsync(ServerKind.Quoll, environment);

        Assert.Equal("READY=1", await ReceiveAsync(manager));
        for (var i = 0; i < 3; i++)
            Assert.StartsWith("WATCHDOG=1\nSTATUS=standalone, ", await ReceiveAsync(manager), StringComparison.Ordinal);

        // The socket queues only ten messages. Unless they are read, the server cannot send its last one.
        var stop = server.StopAsync();
        string last;
        do
            last = await ReceiveAsync(manager);
        while (last != "STOPPING=1");
        await stop;
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_full_queue_of_the_service_manager_delays_the_first_report_and_blocks_no_stop(bool readsLater)
    {
        using var directory = new TempDirectory();
        var address = new UnixDomainSocketEndPoint(directory.File("notify"));
        using var manager = new Socket(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified);
        manager.Bind(address);
        Fill(address);
        var environment = new Dictionary<string, string> { ["NOTIFY_SOCKET"] = directory.File("notify") };
        await using var server = await ServerProcess.StartAsync(ServerKind.Quoll, environment);

        for (var last = ""; readsLater && last != "READY=1";)
            last = await ReceiveAsync(manager);
        Fill(address);

        Assert.Equal(0, await server.StopAsync());
    }

    // Each message has its own socket, because a sender's buffer can be full before the receiver's queue is.
    private static void Fill(UnixDomainSocketEndPoint manager)
    {
        try
        {
            while (true)
            {
                using var sender = new Socket(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified);
                sender.Blocking = false;
                sender.SendTo("other"u8, manager);
            }
        }
        catch (SocketException e) when (e.SocketErrorCode == SocketError.WouldBlock)
        {
            // The queue is full.
        }
    }

    private static async Task<string> ReceiveAsync(Socket manager)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        timeout.CancelAfter(TimeSpan.FromSeconds(30));
        var bytes = new byte[4096];
        return Encoding.UTF8.GetString(bytes, 0, await manager.ReceiveAsync(bytes, timeout.Token));
    }
}

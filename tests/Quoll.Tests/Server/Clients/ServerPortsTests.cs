using System.Net;
using System.Net.Sockets;
using System.Threading.Channels;
using Quoll.Server.Ports;

namespace Quoll.Tests.Server.Clients;

public sealed class ServerPortsTests
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);
    private readonly Port _port = new(PortKind.Clients, IPAddress.Loopback, 0);
    private readonly Channel<string> _faults = Channel.CreateUnbounded<string>();

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_port_reports_a_shortage_and_accepts_the_next_connection(bool lacksMemory)
    {
        Exception shortage = lacksMemory
            ? new InsufficientMemoryException()
            : new SocketException((int)SocketError.TooManyOpenSockets);
        using var ports = Open(shortage, (_, reason) => _faults.Writer.TryWrite(reason));

        Assert.Equal(0, await ReceiveAsync(ports));
        Assert.Equal(1, await ReceiveAsync(ports));

        Assert.Equal(lacksMemory ? "the server is out of memory" : shortage.Message, await NextFaultAsync());
    }

    [Fact]
    public async Task A_port_survives_a_report_that_lacks_memory_too()
    {
        var reports = 0;
        using var ports = Open(new InsufficientMemoryException(), (_, reason) =>
            _faults.Writer.TryWrite(++reports == 1 ? throw new InsufficientMemoryException() : reason));

        Assert.Equal(0, await ReceiveAsync(ports));
        Assert.Equal(1, await ReceiveAsync(ports));

        Assert.Equal("the server is out of memory", await NextFaultAsync());
    }

    // The first connection meets the shortage, and each later one gets a byte.
    private ServerPorts Open(Exception shortage, Action<Port, string> onFault)
    {
        var accepted = 0;
        var ports = new ServerPorts(backlog: 4, Serve, onFault);
        ports.Change([_port]);
        return ports;

        void Serve(Port port, Socket socket)
        {
            if (++accepted == 1)
                throw shortage;
            using (socket)
                socket.Send([1]);
        }
    }

    private async Task<int> ReceiveAsync(ServerPorts ports)
    {
        using var caller = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await caller.ConnectAsync(ports.EndPointOf(_port), Stop);
        return await caller.ReceiveAsync(new byte[1], Stop).AsTask().WaitAsync(Timeout, Stop);
    }

    private Task<string> NextFaultAsync() => _faults.Reader.ReadAsync(Stop).AsTask().WaitAsync(Timeout, Stop);
}

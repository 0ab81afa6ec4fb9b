using System.Net;
using System.Net.Sockets;

namespace Quoll.Interop.Servers;

/// <summary>How the harness finds the ports of a server.</summary>
public sealed class PortTests
{
    [Fact]
    public void Only_a_port_on_which_the_process_itself_listens_counts_as_open()
    {
        var port = LoopbackPorts.Free();
        using var other = Clients.ClientProgram.Start("cat");
        using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        socket.Bind(new IPEndPoint(IPAddress.Loopback, port));
        Assert.DoesNotContain(port, ProcFiles.ListeningPorts(Environment.ProcessId));

        socket.Listen();

        Assert.Contains(port, ProcFiles.ListeningPorts(Environment.ProcessId));
        Assert.DoesNotContain(port, ProcFiles.ListeningPorts(other.Pid));
    }

    [Theory]
    [InlineData("secureClientPort=1 admin.serverPort=2 metricsProvider.httpPort=3", "1 2")]
    [InlineData("admin.enableServer=true admin.serverPort=2 admin.enableServer=false", "")]
    [InlineData("metricsProvider.className=PrometheusMetricsProvider metricsProvider.httpPort=3", "3")]
    [InlineData("secureClientPort=0", "")]
    public void The_harness_waits_for_the_ports_that_a_configuration_turns_on(string lines, string ports) =>
        Assert.Equal(ports, string.Join(' ', FurtherPorts.In(lines.Split(' '))));
}

using Quoll.Interop.Servers;

namespace Quoll.Interop.Admin;

/// <summary>Tools that read a server without Prometheus. <see cref="PrometheusTests"/> has them read an ensemble, too.</summary>
[Trait("server", "Quoll")]
public sealed class MonitoringToolTests
{
    [Fact]
    public async Task Telegraf_Datadog_and_Zabbix_read_a_server_that_is_alone()
    {
        var port = LoopbackPorts.Free();
        await using var server = await ServerProcess.StartAsync(
            ServerKind.Quoll, "admin.enableServer=true", $"admin.serverPort={port}");
        using var session = await RawSession.OpenAsync(server.EndPoint);
        await session.CreateAsync("/a", "x");

        await MonitoringTools.AssertReadableAsync(server, port);
    }
}

using Quoll.Interop.Servers;

namespace Quoll.Interop.Config;

public sealed class ReceiveBufferTests
{
    [Theory, Keys("limitReceiveBuffers")]
    [InlineData("", true)]
    [InlineData("limitReceiveBuffers=false", false)]
    public async Task Uploads_to_a_small_server_grow_the_buffer_only_on_request(string setting, bool isFixed)
    {
        var container = new Dictionary<string, string> { ["DOTNET_GCTotalPhysicalMemory"] = "20000000" };
        await using var server = await ServerProcess.StartAsync(ServerKind.Quoll, container, [setting]);
        using var client = await RawClient.DialAsync(server.Port);
        await client.ShakeHandsAsync();

        for (var i = 0; i < 20; i++)
            await client.DoAsync(Ask.SetData("/", new byte[1_000_000]));

        var socket = await Observations.SocketsAsync($"-Om sport = :{server.Port} dport = :{client.LocalPort}");
        Assert.Equal(isFixed, Assert.Single(socket).Contains(",rb131072,", StringComparison.Ordinal));
    }
}

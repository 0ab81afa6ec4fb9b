using Quoll.Interop.Servers;

namespace Quoll.Interop.Faults;

/// <summary>A server that inherits low limits from its shell, its unit or its container.</summary>
public sealed class ProcessLimitTests
{
    [Theory]
    [InlineData(ServerKind.Quoll)]
    [InlineData(ServerKind.Apache, Traits = ["server", "Apache"])]
    public async Task A_server_takes_more_clients_than_its_soft_limit_of_files(ServerKind kind)
    {
        string[] program = ["prlimit", "--nofile=200:1000", ServerCommand.For(kind, "zoo.cfg").FileName];
        await using var server = ServerProcess.Create(kind, ServerPlace.Loopback with { Program = program });
        server.Configure(["forceSync=no", "maxSessionTimeout=600000"]);
        await server.StartAsync();
        List<RawClient> clients = [];

        while (clients.Count < 250)
            clients.Add(await RawClient.OpenAsync(server.Port, timeout: 600_000));

        Assert.Contains("zk_max_file_descriptor_count\t1000", await server.AskAsync("mntr"), StringComparison.Ordinal);
        clients.ForEach(client => client.Dispose());
    }
}

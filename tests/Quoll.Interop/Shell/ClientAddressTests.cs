using Quoll.Client;
using Quoll.Interop.Ensembles;
using Quoll.Interop.Servers;

namespace Quoll.Interop.Shell;

/// <summary>Scripts find clients in the four-letter words by their addresses.</summary>
public sealed class ClientAddressTests
{
    [Theory]
    [EachServer]
    public async Task A_server_that_listens_on_all_addresses_writes_IPv4_as_such(ServerKind kind)
    {
        using var lan = Lan.Create(1);
        await using var server = ServerProcess.Create(kind, lan.PlaceOf(1));
        var lines = File.ReadAllLines(server.ConfigFile);
        File.WriteAllLines(server.ConfigFile, lines.Where(line => line.Split('=')[0] != "clientPortAddress"));
        await server.StartAsync();
        await using var client = await ZooKeeperClient.ConnectAsync(server.Address);

        foreach (var word in (string[])["cons", "stat", "dump"])
        {
            var answer = await server.AskAsync(word);
            Assert.Matches(@" /\d+\.\d+\.\d+\.\d+:\d+", answer);
            Assert.DoesNotContain("ffff:", answer, StringComparison.Ordinal);
        }
    }
}

using System.Text.Json;
using Quoll.Client;
using Quoll.Interop.Ensembles;

namespace Quoll.Interop.Shell;

[Trait("server", "Quoll")]
public sealed class RoomTests
{
    private const string Shortage = @"Server \d has \d+ connections, .* room for only \d+ more \(limited by maxCnxns\)";

    [Fact]
    public async Task The_tools_warn_if_the_clients_do_not_fit_into_one_server_less_and_keep_their_exit_codes()
    {
        await using var ensemble = await EnsembleRun.StartAsync(EnsemblePlan.Of(3, "maxCnxns=40"));
        var shell = new QuollShell(ensemble.Addresses);
        var verdict = Assert.Single(await shell.DoAsync("status", "--can-stop", "1"));
        var clients = await Task.WhenAll(
            from server in ensemble.Servers
            from number in Enumerable.Range(0, 30)
            select ZooKeeperClient.ConnectAsync(server.Address, TestContext.Current.CancellationToken).AsTask());
        try
        {
            var printed = await shell.DoAsync("status", "--can-stop", "1");
            Assert.Matches($"^Warning: {Shortage}", Assert.Single(printed, line => line != verdict));
            Assert.Contains(verdict, printed);

            printed = await shell.DoAsync("status", "--can-stop", "1", "-o", "json");
            var answer = JsonElement.Parse(Assert.Single(printed, line => line.StartsWith('{')));
            Assert.True(answer.GetProperty("canStop").GetBoolean());
            Assert.Equal(0, answer.GetProperty("problems").GetArrayLength());
            Assert.Matches(Shortage, answer.GetProperty("warnings")[0].GetString());

            Assert.Matches($"warning +{Shortage}", string.Join('\n', await shell.DoAsync("doctor")));
        }
        finally
        {
            await Task.WhenAll(clients.Select(client => client.DisposeAsync().AsTask()));
        }
    }
}

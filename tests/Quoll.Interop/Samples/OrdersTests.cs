using System.Diagnostics;
using Quoll.Client;
using Quoll.Interop.Clients;
using Quoll.Interop.Docs;
using Quoll.Interop.Security;
using Quoll.Interop.Servers;

namespace Quoll.Interop.Samples;

/// <summary>
/// Runs one build of the service of <c>docs/program/tasks.md</c> with each <c>appsettings.json</c> of that page.
/// </summary>
[Trait("server", "Quoll")]
public sealed class OrdersTests : IDisposable
{
    private readonly TempDirectory _home = new();
    private readonly HttpClient _http = new();
    private readonly List<ClientProgram> _instances = [];

    public void Dispose()
    {
        _instances.ForEach(instance => instance.Dispose());
        _http.Dispose();
        _home.Dispose();
    }

    [Fact]
    public async Task The_service_works_on_a_plain_server()
    {
        await using var server = await ServerProcess.StartAsync(ServerKind.Quoll);
        await using var client = await ZooKeeperClient.ConnectAsync(server.Address);
        await File.WriteAllTextAsync(_home.File("appsettings.json"), ShownSettings.For(server));

        var port = await StartAsync(client);

        await AssertWorksAsync(client, port, "CHF");
    }

    [Fact]
    public async Task The_service_works_on_the_ensemble_of_init_through_a_renewal_and_the_loss_of_the_leader()
    {
        await using var ensemble = new InitEnsemble();
        await ensemble.StartAsync("app", InitEnsemble.Patient);
        await using var client = await ZooKeeperClient.ConnectAsync(
            ensemble.OptionsOf("admin") with { ConnectionString = $"{ensemble.Addresses}/app" });
        var settings = ShownSettings.For(ensemble, ensemble.FolderOf("app"));
        await File.WriteAllTextAsync(_home.File("appsettings.json"), settings);
        var port = await StartAsync(client);
        await AssertWorksAsync(client, port, "CHF");
        var session = Assert.Single(await SessionsOfInstancesAsync(client));

        await RenewAsync(ensemble);
        (await ensemble.LeaderAsync()).Kill();
        await ensemble.LeaderAsync();

        await AssertWorksAsync(client, port, "NOK");
        Assert.Equal([session], await SessionsOfInstancesAsync(client));

        // Discovery keeps its last instances without a server, so only a new one shows that it still works.
        var added = await StartAsync(client);
        await UntilAsync("discovery finds a new instance", async () => await GetAsync(port, "/any") == $"{added}");
    }

    // The revocation closes the service's connections, so it goes on only if its clients read the new certificate.
    private async Task RenewAsync(InitEnsemble ensemble)
    {
        await ensemble.RunAsync("""
            cp -r prod/clients/app prod/clients/old
            quoll init prod --renew
            quoll init prod --revoke app
            """);
        foreach (var server in ensemble.Servers)
        {
            var ask = $"quoll health --ready --server {server.Address} > answer 2>&1 && echo accepted || echo rejected";
            await UntilAsync(
                "the server rejects the old certificate",
                async () => await ensemble.RunAsAsync("old", ask) == "rejected");
            await UntilAsync(
                "the server accepts the new certificate",
                async () => await ensemble.RunAsAsync("app", ask) == "accepted");
        }
    }

    private async Task<int> StartAsync(ZooKeeperClient client)
    {
        var port = LoopbackPorts.Free();
        var command = new ProcessStartInfo(
            SampleProgram.Built("Orders"),
            [$"--urls=http://127.0.0.1:{port}", "--Schedule=@every_second", "--ReportInterval=00:00:00.2"])
        {
            WorkingDirectory = _home.Path,
        };
        command.Environment["Logging__LogLevel__Default"] = "Warning";
        command.Environment["DOTNET_hostBuilder__reloadConfigOnChange"] = "false";
        _instances.Add(ClientProgram.Start(command));

        // An instance registers when its web server listens.
        await UntilAsync("the instance is registered", async () =>
            (await client.ExistsAsync("/services/orders"))?.NumChildren == _instances.Count);
        return port;
    }

    private async Task AssertWorksAsync(ZooKeeperClient client, int port, string currency)
    {
        await UntilAsync("the service is healthy", async () => await GetAsync(port, "/health") == "Healthy");
        await UntilChangedAsync(client, "/report", "the leader writes");
        await UntilChangedAsync(client, "/summary", "the job runs");

        await client.PutAsync("/config/orders/Currency", currency);
        await UntilAsync("the setting is in use", async () => await GetAsync(port, "/currency") == currency);

        using var shipped = await _http.PostAsync($"http://127.0.0.1:{port}/orders/7/ship", null);
        Assert.Matches(@"^order 7 is ours, with the token \d+$", await shipped.Content.ReadAsStringAsync());
        Assert.Equal($"{port}", await GetAsync(port, "/any"));
    }

    private async Task UntilChangedAsync(ZooKeeperClient client, string path, string what)
    {
        await client.SyncAsync("/");
        var before = (await client.ExistsAsync(path))?.Version ?? 0;
        await UntilAsync(what, async () => (await client.ExistsAsync(path))?.Version > before);
    }

    private static async Task<long[]> SessionsOfInstancesAsync(ZooKeeperClient client)
    {
        await client.SyncAsync("/");
        var names = (await client.GetChildrenAsync("/services/orders")).Names;
        return await Task.WhenAll(
            names.Select(async name => (await client.GetAsync($"/services/orders/{name}")).Stat.EphemeralOwner));
    }

    private async Task<string> GetAsync(int port, string path)
    {
        using var response = await _http.GetAsync($"http://127.0.0.1:{port}{path}");
        return await response.Content.ReadAsStringAsync();
    }

    private Task UntilAsync(string what, Func<Task<bool>> holds) =>
        Deadline.UntilAsync(TimeSpan.FromMinutes(1), what, holds, () => string.Join("\n----\n", _instances));
}

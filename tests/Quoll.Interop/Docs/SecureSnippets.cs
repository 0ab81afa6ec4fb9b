using System.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Quoll.Client;
using Quoll.Interop.Manual;
using Quoll.Interop.Security;
using Quoll.Interop.Servers;
using Quoll.Recipes;

namespace Quoll.Interop.Docs;

/// <summary>The code on the pages that needs the ensemble of <c>quoll init</c>.</summary>
[Trait("server", "Quoll")]
public sealed class SecureSnippets : IAsyncLifetime
{
    private readonly InitEnsemble _ensemble = new();

    public async ValueTask InitializeAsync() => await _ensemble.StartAsync("app");

    public ValueTask DisposeAsync() => _ensemble.DisposeAsync();

    [Fact]
    public async Task A_plain_client_and_the_provider_beside_Aspire_use_the_folder_of_their_application()
    {
        var (servers, folder) = ($"{_ensemble.Addresses}/app", _ensemble.FolderOf("app"));

        await using var client = await ZooKeeperClient.ConnectAsync(new ZooKeeperClientOptions
        {
            ConnectionString = servers,   // "zk1:2281,zk2:2281,zk3:2281/app"
            Tls = ZooKeeperClientOptions.TlsFromPemFiles($"{folder}/ca.pem", $"{folder}/client.pem"),
        });

        await using var held = await new DistributedLock(client, "/locks/report").AcquireAsync();
        await client.PutAsync("/config/orders/Currency", "CHF");
        var builder = Host.CreateEmptyApplicationBuilder(null);
        using var settings = StreamOf(ShownSettings.For(_ensemble, folder, "src/Quoll.Aspire.Client/README.md"));
        builder.Configuration.AddJsonStream(settings);

        builder.Configuration.AddZooKeeper(
            "/config/orders", builder.Configuration.GetSection("Aspire:Quoll:Client"), options =>
            {
                options.Client.ConnectionString = builder.Configuration.GetConnectionString("zookeeper")!;
                options.Optional = true;
            });

        using var configuration = builder.Configuration;
        await _ensemble.Servers[0].UntilAsync("the provider has the value", () => configuration["Currency"] == "CHF");
    }

    [Fact]
    public async Task Two_applications_share_a_registry()
    {
        await _ensemble.FollowAsync(await _ensemble.RunAsync("quoll init prod --clients billing"));
        var page = ManualPage.Named("checklist");
        await _ensemble.RunAsAsync(
            "admin", page.Blocks.Single(block => block.Text.Contains("/services", StringComparison.Ordinal)).Text);
        await using var app = await StartAsync("app");
        await using var billing = await StartAsync("billing");
        using var http = billing.Services.GetRequiredService<IHttpClientFactory>().CreateClient("orders");
        await using var admin = await ZooKeeperClient.ConnectAsync(_ensemble.OptionsOf("admin"));

        await UntilAsync("both are registered", async () =>
            await admin.ExistsAsync("/services/orders") is { NumChildren: 2 });

        await UntilAsync("billing reaches app", async () => await http.GetStringAsync("http://orders/") == "app");
        await billing.StopAsync();
        await app.StopAsync();
    }

    private static MemoryStream StreamOf(string text) => new(Encoding.UTF8.GetBytes(text));

    private static Task UntilAsync(string what, Func<Task<bool>> holds) =>
        Deadline.UntilAsync(TimeSpan.FromMinutes(1), what, holds);

    private async Task<WebApplication> StartAsync(string application)
    {
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore().UseUrls("http://127.0.0.1:0");
        using var settings = StreamOf(ShownSettings.For(_ensemble, _ensemble.FolderOf(application))
            .Replace("\"ZooKeeper\"", "\"Shared\"", StringComparison.Ordinal)
            .Replace($"{_ensemble.Addresses}/app", _ensemble.Addresses, StringComparison.Ordinal));
        builder.Configuration.AddJsonStream(settings);

        builder.Services.AddKeyedZooKeeper("shared", builder.Configuration.GetSection("Shared"));
        builder.Services.AddZooKeeperServiceInstance("orders", key: "shared");
        builder.Services.AddZooKeeperServiceDiscovery(key: "shared");

        builder.Services.AddRouting().AddHttpClient("orders").AddServiceDiscovery();
        var host = builder.Build();
        host.MapGet("/", () => application);
        await host.StartAsync();

        // A caller whose server does not have an instance yet would ask DNS.
        var client = host.Services.GetRequiredKeyedService<ZooKeeperClient>("shared");
        await UntilAsync("an instance is registered", async () =>
            await client.ExistsAsync("/services/orders") is { NumChildren: > 0 });
        return host;
    }
}

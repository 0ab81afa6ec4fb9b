using Quoll.Client;
using Quoll.Extensions;
using Quoll.Recipes;

namespace Orders;

/// <summary>A web service with a lock, a leader, configuration, discovery and a health check.</summary>
internal static class OrdersService
{
    public static WebApplication Build(params string[] args)
    {
        var builder = WebApplication.CreateBuilder(args);
        var servers = builder.Configuration.GetConnectionString("zookeeper") ?? "127.0.0.1:2181";
        builder.Services.AddZooKeeper(settings => settings.ConnectionString = servers);
        builder.Services.AddHealthChecks().AddZooKeeper();

        builder.Services.AddLeaderService<Reporter>("/leaders/reporter");

        builder.Configuration.AddZooKeeper("/config/orders", options =>
        {
            options.Client.ConnectionString = servers;
            options.Optional = true;
        });

        builder.Services.AddZooKeeperServiceInstance("orders");

        builder.Services.AddZooKeeperServiceDiscovery();
        builder.Services.AddHttpClient("orders", http => http.BaseAddress = new Uri("http://orders")).AddServiceDiscovery();

        var app = builder.Build();
        app.MapHealthChecks("/health");
        app.MapGet("/currency", (IConfiguration configuration) => configuration["Currency"] ?? "EUR");
        app.MapGet("/port", (HttpContext context) => context.Connection.LocalPort);
        app.MapGet("/any", (IHttpClientFactory clients) => clients.CreateClient("orders").GetStringAsync("/port"));
        app.MapPost("/orders/{id:int}/ship", async (int id, ZooKeeperClient client, CancellationToken stop) =>
        {
            await using var held = await new DistributedLock(client, $"/locks/order-{id}").AcquireAsync(stop);
            return $"order {id} is ours, with the token {held.FencingToken}";
        });
        return app;
    }
}

internal sealed class Reporter(ZooKeeperClient client) : ILeaderService
{
    public async Task ExecuteAsync(LockHandle leadership, CancellationToken cancellationToken)
    {
        await client.TryCreateAsync("/report", cancellationToken: cancellationToken);
        using var timer = new PeriodicTimer(TimeSpan.FromMinutes(1));
        do
            await leadership.Fenced.SetConfirmedAsync("/report", $"{DateTime.UtcNow:O}", -1, cancellationToken);
        while (await timer.WaitForNextTickAsync(cancellationToken));
    }
}

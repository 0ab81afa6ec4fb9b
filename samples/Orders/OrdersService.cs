using Quoll.Client;
using Quoll.Extensions;
using Quoll.Jobs;
using Quoll.Recipes;

namespace Orders;

/// <summary>A web service with a lock, a leader, a job, configuration, discovery and a health check.</summary>
internal static class OrdersService
{
    public static WebApplication Build(params string[] args)
    {
        var builder = WebApplication.CreateBuilder(args);
        builder.Services.AddZooKeeper(builder.Configuration.GetSection("ZooKeeper"));
        builder.Services.AddHealthChecks().AddZooKeeper();

        // If the section names no servers, the sample uses ConnectionStrings:zookeeper, or a server on this machine.
        builder.Configuration["ZooKeeper:ConnectionString"] ??=
            builder.Configuration.GetConnectionString("zookeeper") ?? "127.0.0.1:2181";

        builder.Services.AddLeaderService<Reporter>("/leaders/reporter");

        builder.Services.AddScheduledJob<Summary>("/jobs/summary", builder.Configuration["Schedule"] ?? "30 2 * * *");

        builder.Configuration.AddZooKeeper(
            "/config/orders", builder.Configuration.GetSection("ZooKeeper"), options => options.Optional = true);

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

internal sealed class Reporter(ZooKeeperClient client, IConfiguration configuration) : ILeaderService
{
    public async Task ExecuteAsync(LockHandle leadership, CancellationToken cancellationToken)
    {
        await client.TryCreateAsync("/report", cancellationToken: cancellationToken);
        using var timer = new PeriodicTimer(configuration.GetValue("ReportInterval", TimeSpan.FromMinutes(1)));
        do
            await leadership.Fenced.SetConfirmedAsync("/report", $"{DateTime.UtcNow:O}", -1, cancellationToken);
        while (await timer.WaitForNextTickAsync(cancellationToken));
    }
}

internal sealed class Summary : IScheduledJob
{
    public async Task ExecuteAsync(DateTimeOffset due, LockHandle leadership, CancellationToken cancellationToken) =>
        await leadership.Fenced.PutAsync("/summary", $"{due:O}", cancellationToken: cancellationToken);
}

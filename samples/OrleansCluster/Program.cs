using System.Net;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using OrleansCluster;

// With --port 11111 --gateway 30000, this is a silo. Without, it is a client that calls some grains.
var builder = Host.CreateApplicationBuilder(args);
builder.Services.AddZooKeeper(builder.Configuration.GetSection("ZooKeeper"));

// If the section names no servers, the sample uses ConnectionStrings:zookeeper, or a server on this machine.
builder.Configuration["ZooKeeper:ConnectionString"] ??=
    builder.Configuration.GetConnectionString("zookeeper") ?? "127.0.0.1:2181/orleans";

if (builder.Configuration.GetValue<int?>("port") is { } port)
{
    var gateway = builder.Configuration.GetValue<int>("gateway");
    builder.UseOrleans(silo => silo.UseQuollClustering().ConfigureEndpoints(IPAddress.Loopback, port, gateway));
    await builder.Build().RunAsync();
    return;
}

builder.UseOrleansClient(client => client.UseQuollClustering());
using var host = builder.Build();
await host.StartAsync();
var grains = host.Services.GetRequiredService<IGrainFactory>();
var ports = await Task.WhenAll(Enumerable.Range(0, 60).Select(_ => grains.GetGrain<IWhereGrain>(Guid.NewGuid()).GetPortAsync()));
Console.WriteLine($"Grains run at the ports {string.Join(", ", ports.Distinct().Order())}.");
await host.StopAsync();

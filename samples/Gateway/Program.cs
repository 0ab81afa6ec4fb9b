using Yarp.ReverseProxy.Configuration;

// Passes each request to a running instance of the sample Orders.
var builder = WebApplication.CreateBuilder(args);
builder.Services.AddZooKeeper(builder.Configuration.GetSection("ZooKeeper"));

// If the section names no servers, the sample uses ConnectionStrings:zookeeper, or a server on this machine.
builder.Configuration["ZooKeeper:ConnectionString"] ??=
    builder.Configuration.GetConnectionString("zookeeper") ?? "127.0.0.1:2181";

var route = new RouteConfig { RouteId = "all", ClusterId = "orders", Match = new RouteMatch { Path = "{**path}" } };
var cluster = new ClusterConfig
{
    ClusterId = "orders",
    LoadBalancingPolicy = "RoundRobin",
    Destinations = new Dictionary<string, DestinationConfig> { ["orders"] = new() { Address = "http://orders" } },
};
builder.Services.AddZooKeeperServiceDiscovery();
builder.Services.AddReverseProxy().LoadFromMemory([route], [cluster]).AddServiceDiscoveryDestinationResolver();

var app = builder.Build();
app.MapReverseProxy();
await app.RunAsync();

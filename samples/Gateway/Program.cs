using Yarp.ReverseProxy.Configuration;

// Passes each request to a running instance of the sample Orders.
var builder = WebApplication.CreateBuilder(args);
var servers = builder.Configuration.GetConnectionString("zookeeper") ?? "127.0.0.1:2181";
builder.Services.AddZooKeeper(settings => settings.ConnectionString = servers);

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

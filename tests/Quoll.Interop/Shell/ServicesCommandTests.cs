using System.Text.Json.Nodes;
using Quoll.Client;
using Quoll.Interop.Recipes;
using Quoll.Interop.Servers;
using Quoll.Recipes;
using static Quoll.Interop.Shell.WorkerCommandTests;

namespace Quoll.Interop.Shell;

/// <summary><c>services</c>, on what .NET's and Curator's instances have registered.</summary>
public sealed class ServicesCommandTests
{
    [Theory]
    [EachServer]
    public async Task Each_instance_has_its_state_and_a_named_service_needs_one_that_serves(ServerKind kind)
    {
        await using var server = await ServerProcess.StartAsync(kind);
        await using var client = await ConnectAsync(server);
        var registry = new ServiceRegistry(client, "/services");
        Assert.Contains("/services does not exist. Check the chroot", Run(server, "quoll services").Success().Errors);
        Assert.Contains("/services/shop does not exist. Check", Run(server, "quoll services shop").Errors);
        await registry.RegisterAsync(new() { Name = "Shop", Address = "::1", Port = 80, IsEnabled = false });
        await registry.RegisterAsync(new() { Name = "Shop", Address = "b\nc", SslPort = 443, IsHealthy = false });
        await client.PutAsync("/services/Shop/note", "no instance");
        await client.PutAsync("/services/empty", "");

        var (all, named) = (Run(server, "quoll services").Success(), Run(server, "quoll services shop -o json"));

        Assert.Matches(
            $@"\nShop +away +\[::1\]:80 +{client.Session} .*\nShop +unhealthy +b c:443 \(TLS\) .*\nempty( +-){{4}}\n\z",
            all.Output);
        Assert.Equal(1, named.ExitCode);
        Assert.Equal("/services/Shop: No instance is healthy and in service: 1 unhealthy, 1 away.\n", named.Errors);
        Assert.Equal("noneServes", $"{JsonNode.Parse(named.Output)!["services"]![0]!["alerts"]![0]}");
        Assert.Equal(1, Run(server, "quoll services empty").ExitCode);
        Assert.Equal(1, Run(server, "quoll services unknown").ExitCode);
        Assert.Equal(2, Run(server, "quoll services /services/Shop").ExitCode);
        await registry.RegisterAsync(new() { Name = "Shop", Address = "d", Port = 80 });
        Run(server, "quoll services shop").Success();
    }

    [Fact]
    [Trait("server", "Quoll")]
    public async Task Curators_instances_are_listed_beside_a_service_that_may_not_be_read()
    {
        await using var server = await ServerProcess.StartAsync(ServerKind.Quoll);
        using var curator = CuratorProgram.Start("CuratorNeighbour.java", server.Address);
        await curator.ExpectAsync("registered");
        Run(server, "quoll create /services/hidden && quoll create /services/hidden/1 '' ip:10.0.0.1:cdrwa").Success();

        var all = Run(server, "quoll services");

        Assert.Matches(@"\norders +serving +\S+:\d+ +0x", all.Output);
        Assert.Equal((1, "/services/hidden: You may not read the instances.\n"), (all.ExitCode, all.Errors));
        Run(server, "quoll services orders").Success();
    }
}

using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans;
using Quoll.Orleans;
using Quoll.Testing;

namespace Quoll.Integrations.Tests;

public sealed class ConfiguredClusteringTests
{
    [Fact]
    public async Task A_setting_selects_the_provider_and_its_client()
    {
        await using var zk = await TestEnsemble.StartAsync();
        await using var client = zk.CreateClient();
        var builder = Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings
        {
            Args = ["Orleans:Clustering:ProviderType=Quoll", "Orleans:Clustering:ServiceKey=zk"],
        });
        builder.Services.AddKeyedSingleton("zk", client);
        builder.UseOrleans();
        using var host = builder.Build();

        Assert.IsType<SiloTable>(host.Services.GetRequiredService<IMembershipTable>());
    }
}

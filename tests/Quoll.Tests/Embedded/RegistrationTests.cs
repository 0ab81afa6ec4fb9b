using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using Quoll.Extensions;

#pragma warning disable QUOLL002 // These are the tests of the experimental methods.

namespace Quoll.Tests.Embedded;

/// <summary>The two methods of the package. None of these tests starts a server.</summary>
public sealed class RegistrationTests
{
    private static readonly IConfiguration Empty = new ConfigurationBuilder().Build();

    // On their class alone, the attribute would not reach a caller of an extension method.
    [Fact]
    public void The_package_has_two_methods_and_each_is_experimental()
    {
        var methods = typeof(QuollServerServices).Assembly.GetExportedTypes()
            .SelectMany(type => type.GetMethods(BindingFlags.Public | BindingFlags.Static));

        Assert.Equal(
            ["QUOLL002", "QUOLL002"],
            methods.Select(method => method.GetCustomAttribute<ExperimentalAttribute>()?.DiagnosticId));
    }

    [Fact]
    public void A_second_server_in_one_host_is_refused()
    {
        var services = new ServiceCollection().AddQuollServer(Empty);

        Assert.Throws<InvalidOperationException>(() => services.AddQuollServer(Empty));
    }

    [Fact]
    public async Task The_health_check_names_a_missing_server()
    {
        await using var services = new ServiceCollection().AddLogging().AddHealthChecks().AddQuollServer().Services
            .BuildServiceProvider();

        var refusal = await Assert.ThrowsAsync<InvalidOperationException>(
            () => services.GetRequiredService<HealthCheckService>().CheckHealthAsync());

        Assert.Contains("Also call AddQuollServer", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_client_keeps_the_servers_that_it_was_given_and_the_server_is_unhealthy_before_its_start()
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddQuollServer(Empty).AddZooKeeper(settings => settings.ConnectionString = "zk1:2181/app");
        builder.Services.AddHealthChecks().AddQuollServer();
        using var host = builder.Build();

        var report = await host.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync();

        var settings = host.Services.GetRequiredService<IOptions<ZooKeeperSettings>>().Value;
        Assert.Equal("zk1:2181/app", settings.ConnectionString);
        Assert.Equal(HealthStatus.Unhealthy, report.Entries["quoll"].Status);
    }
}

using System.Diagnostics;
using Aspire.Hosting;
using Aspire.Hosting.ApplicationModel;
using Aspire.Hosting.Testing;
using Quoll.Interop.Servers;

namespace Quoll.Interop.Frameworks;

/// <summary>The sample's app host, under Aspire's own orchestrator.</summary>
[Trait("server", "Quoll")]
public sealed class AspireTests
{
    private const string Server = "zookeeper";

    [Fact]
    public async Task A_service_uses_the_server_of_its_app_host_before_and_after_the_server_is_killed()
    {
        using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(4));
        var token = timeout.Token;
        await using var builder = await DistributedApplicationTestingBuilder.CreateAsync<Projects.AspireHost>(
            [$"--program={ServerCommand.QuollProgram}", "--Logging:LogLevel:Default=None"], token);
        await using var app = await builder.BuildAsync(token);
        await app.StartAsync(token);
        var states = app.ResourceNotifications;
        var running = (await states.WaitForResourceHealthyAsync(Server, token)).Snapshot;
        await states.WaitForResourceHealthyAsync("visits", token);
        using var visits = app.CreateHttpClient("visits", "http");
        Assert.Equal("1", await visits.GetStringAsync("/", token));
        var console = Assert.Single(running.Urls, url => url.DisplayProperties.DisplayName == "Console");
        Assert.Contains("<title>Quoll</title>", await visits.GetStringAsync(console.Url, token), StringComparison.Ordinal);

        using (var server = Process.GetProcessById((int)running.Properties.Single(property => property.Name == "executable.pid").Value!))
            server.Kill();
        await states.WaitForResourceAsync(Server, KnownResourceStates.TerminalStates, token);
        await Deadline.UntilAsync(TimeSpan.FromMinutes(1), "the service reports the loss", async () =>
            await (await visits.GetAsync("/health", token)).Content.ReadAsStringAsync(token) != "Healthy");

        Assert.True((await app.ResourceCommands.ExecuteCommandAsync(Server, KnownResourceCommands.StartCommand, token)).Success);
        await states.WaitForResourceHealthyAsync(Server, WaitBehavior.WaitOnResourceUnavailable, token);
        Assert.Equal("2", await visits.GetStringAsync("/", token));
        await app.StopAsync(token);
    }

    [Fact]
    public void A_server_for_development_is_not_published()
    {
        var builder = DistributedApplication.CreateBuilder(["--operation", "publish"]);
        var refusal = Assert.Throws<InvalidOperationException>(() => builder.AddQuoll(Server));
        Assert.Contains("AddConnectionString", refusal.Message, StringComparison.Ordinal);
    }
}

using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using Quoll.Extensions;

namespace Quoll.Embedded;

/// <summary>
/// Starts the server before the other hosted services. It does not stop it: clients close their sessions only when the
/// host is disposed, so <see cref="EmbeddedServer"/> stops then, too.
/// </summary>
internal sealed class ServerStarter(
    EmbeddedServer server, IConfigurationRoot? configuration, IOptionsMonitor<ZooKeeperSettings> client)
    : IHostedLifecycleService
{
    public async Task StartingAsync(CancellationToken cancellationToken)
    {
        await server.StartAsync().WaitAsync(cancellationToken).ConfigureAwait(false);
        var providers = configuration?.Providers.OfType<ZooKeeperConfigurationProvider>() ?? [];
        foreach (var provider in providers.Where(provider => provider.LacksServers))
            provider.ConnectLike(client.CurrentValue.ToOptions());
    }

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;
}

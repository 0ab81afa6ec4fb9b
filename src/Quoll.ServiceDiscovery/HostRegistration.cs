using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Quoll.Client;
using Quoll.Recipes;

namespace Quoll.ServiceDiscovery;

/// <summary>Registers a host after its web server has started, and removes the registration before the web server stops. The host's start
/// does not wait for ZooKeeper.</summary>
internal sealed class HostRegistration(ZooKeeperClient client, string path, Func<ServiceInstance?> describe, ILogger logger)
    : IHostedLifecycleService, IDisposable
{
    private readonly ServiceRegistry _registry = new(client, path);
    private readonly CancellationTokenSource _stop = new();
    private Task _running = Task.CompletedTask;

    public Task StartedAsync(CancellationToken cancellationToken)
    {
        if (describe() is not { } instance)
        {
            logger.NoAddress();
            return Task.CompletedTask;
        }

        _running = Repetition.UntilStoppedAsync(
            () => StayRegisteredAsync(instance), why => logger.NotRegistered(instance.Name, why), client.Options.TimeProvider, _stop.Token);
        return Task.CompletedTask;
    }

    public async Task StoppingAsync(CancellationToken cancellationToken)
    {
        await _stop.CancelAsync().ConfigureAwait(false);
        await _running.WaitAsync(cancellationToken).ConfigureAwait(false);
    }

    public Task StartingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public void Dispose() => _stop.Cancel();

    private async Task StayRegisteredAsync(ServiceInstance instance)
    {
        var registration = await _registry.RegisterAsync(instance, _stop.Token).ConfigureAwait(false);
        await using var _ = registration.ConfigureAwait(false);
        logger.Registered(instance.Name, instance.Address, instance.Port ?? instance.SslPort);
        while (registration.State != RegistrationState.Closed)
            await Task.Delay(Repetition.Pause, client.Options.TimeProvider, _stop.Token).ConfigureAwait(false);
    }
}

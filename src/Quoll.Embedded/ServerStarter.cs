using Microsoft.Extensions.Hosting;

namespace Quoll.Embedded;

/// <summary>
/// Starts the server before the other hosted services. It does not stop it: clients close their sessions only when the
/// host is disposed, so <see cref="EmbeddedServer"/> stops then, too.
/// </summary>
internal sealed class ServerStarter(EmbeddedServer server) : IHostedLifecycleService
{
    public Task StartingAsync(CancellationToken cancellationToken) => server.StartAsync().WaitAsync(cancellationToken);

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;
}

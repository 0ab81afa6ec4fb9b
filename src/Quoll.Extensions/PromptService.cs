using Microsoft.Extensions.Hosting;

namespace Quoll.Extensions;

/// <summary>
/// A background service whose start ends when it has reached its first wait. Otherwise it would begin on the thread
/// pool at some time after the host's start, and a test could move its clock by hours before that.
/// </summary>
internal abstract class PromptService : BackgroundService
{
    private readonly TaskCompletionSource _begun = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public override async Task StartAsync(CancellationToken cancellationToken)
    {
        await base.StartAsync(cancellationToken).ConfigureAwait(false);
        await Task.WhenAny(_begun.Task, ExecuteTask!).ConfigureAwait(false);
    }

    protected sealed override Task ExecuteAsync(CancellationToken stoppingToken)
    {
        var running = RunAsync(stoppingToken);
        _begun.TrySetResult();
        return running;
    }

    protected abstract Task RunAsync(CancellationToken stoppingToken);
}

using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Quoll.Client;
using Quoll.Recipes;

namespace Quoll.Jobs;

/// <summary>Runs one copy of a job while the application runs.</summary>
internal sealed class JobHost<T>(ZooKeeperClient client, JobPlan plan, IServiceProvider services) : BackgroundService
    where T : class, IScheduledJob
{
    private readonly ILogger _logger =
        services.GetService<ILoggerFactory>()?.CreateLogger(JobLogMessages.Category) ?? NullLogger.Instance;

    // A host stops its services one after the other. While it waits for one job, the others must start nothing, and
    // their 15 seconds must pass, too.
    private readonly CancellationToken _applicationStopping =
        services.GetService<IHostApplicationLifetime>()?.ApplicationStopping ?? CancellationToken.None;

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(stoppingToken, _applicationStopping);
        await new JobRunner(client, plan, WorkAsync, _logger).RunAsync(stop.Token).ConfigureAwait(false);
    }

    // An exception of the job's constructor or its Dispose counts as a failure of the run.
    private async Task<JobResult> WorkAsync(JobRun run, LockHandle leadership, CancellationToken cancellation)
    {
        var scope = services.CreateAsyncScope();
        await using var _ = scope.ConfigureAwait(false);
        var job = scope.ServiceProvider.GetRequiredService<T>();
        await job.ExecuteAsync(run.Due, leadership, cancellation).ConfigureAwait(false);
        return JobResult.Succeeded;
    }
}

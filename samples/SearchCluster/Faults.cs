using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Quoll.Samples.SearchCluster;

/// <summary>A host's health check, and two requests that break the host, so that you can see it step aside.</summary>
internal sealed class Faults : IHealthCheck
{
    private const int DurationMs = 30_000;
    private long _failsUntil;

    public void Map(WebApplication app)
    {
        app.MapPost("/fail", () => { _failsUntil = Environment.TickCount64 + DurationMs; });
        app.MapPost("/hang", (HttpResponse response) => response.OnCompleted(BlockThreadPool));
    }

    public Task<HealthCheckResult> CheckHealthAsync(
        HealthCheckContext context, CancellationToken cancellationToken = default) =>
        Task.FromResult(
            Environment.TickCount64 < _failsUntil ? HealthCheckResult.Unhealthy() : HealthCheckResult.Healthy());

    // This is more work than the pool can add threads for.
    private static Task BlockThreadPool()
    {
        var end = Environment.TickCount64 + DurationMs;
        for (var i = 0; i < 10_000; i++)
            ThreadPool.QueueUserWorkItem(_ => Thread.Sleep((int)Math.Max(0, end - Environment.TickCount64)));
        return Task.CompletedTask;
    }
}

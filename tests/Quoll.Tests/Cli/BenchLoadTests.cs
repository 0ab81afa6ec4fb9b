using Quoll.Cli.Bench;
using Quoll.Client;
using Quoll.Protocol;

namespace Quoll.Tests.Cli;

public sealed class BenchLoadTests
{
    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_stalled_server_delays_all_requests_that_were_due_meanwhile()
    {
        // 20 requests to warm up, and 200 that are counted. None is answered before the last one was sent.
        var plan = new BenchPlan(Sessions: 1, Outstanding: 1, TimeSpan.FromMilliseconds(200), Rate: null);
        var everybody = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var load = new BenchLoad(plan, async number =>
        {
            if (number == 220)
                everybody.SetResult();
            await everybody.Task;
        });
        var latency = await load.MeasureLatencyAsync(rate: 1000, Stop);
        Assert.Equal(200, latency.Histogram.Count);
        Assert.Equal(0, latency.Failed);

        // Each request that was due 150 ms before the last one took at least 150 ms. These are a quarter of all.
        Assert.True(latency.Histogram.Percentile(100) >= TimeSpan.FromMilliseconds(198));
        Assert.True(latency.Histogram.Percentile(76) >= TimeSpan.FromMilliseconds(150));
        Assert.True(latency.Histogram.Percentile(51) >= TimeSpan.FromMilliseconds(100));
    }

    [Fact]
    public async Task Failed_requests_are_counted_separately()
    {
        var plan = new BenchPlan(Sessions: 1, Outstanding: 2, TimeSpan.FromMilliseconds(50), Rate: null);
        var load = new BenchLoad(plan, number => number % 2 == 0
            ? ValueTask.CompletedTask
            : throw new ZooKeeperException(ErrorCode.QuotaExceeded, RequestOutcome.Refused, "/x", "a quota"));
        var latency = await load.MeasureLatencyAsync(rate: 1000, Stop);
        Assert.Equal(50, latency.Histogram.Count + latency.Failed);
        Assert.InRange(latency.Failed, 25, 30);
        Assert.Contains("a quota", load.FirstFailure, StringComparison.Ordinal);
    }

    [Fact]
    public async Task No_more_requests_are_outstanding_than_planned()
    {
        var plan = new BenchPlan(Sessions: 2, Outstanding: 3, TimeSpan.FromMilliseconds(20), Rate: null);
        var (max, now) = (0, 0);
        var load = new BenchLoad(plan, async _ =>
        {
            var under = Interlocked.Increment(ref now);
            InterlockedMax(ref max, under);
            await Task.Yield();
            Interlocked.Decrement(ref now);
        });

        // On a busy machine, a whole measurement may pass without an answer.
        using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        var throughput = await load.MeasureThroughputAsync(timeout.Token);
        while (throughput.Answered == 0)
            throughput = await load.MeasureThroughputAsync(timeout.Token);
        Assert.Equal(throughput.Answered / throughput.Elapsed.TotalSeconds, throughput.PerSecond);
        Assert.InRange(max, 1, 6);
        Assert.Equal(0, now);
    }

    private static void InterlockedMax(ref int max, int value)
    {
        for (var seen = Volatile.Read(ref max); value > seen; seen = Volatile.Read(ref max))
            Interlocked.CompareExchange(ref max, value, seen);
    }
}

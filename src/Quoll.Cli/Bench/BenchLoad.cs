using System.Diagnostics;
using Quoll.Cli.Platform;
using Quoll.Client;

namespace Quoll.Cli.Bench;

/// <summary>Sends requests, as fast as the servers answer or at a fixed rate.</summary>
/// <param name="plan">The number of requests, and the duration.</param>
/// <param name="ask">Sends a request, given its index.</param>
internal sealed class BenchLoad(BenchPlan plan, Func<long, ValueTask> ask)
{
    private long _number;
    private long _failed;
    private long _answered;
    private long _underWay;
    private ZooKeeperException? _firstFailure;

    /// <summary>The message of the first request that failed; null if none did.</summary>
    public string? FirstFailure => _firstFailure?.Message;

    /// <summary>
    /// Keeps <see cref="BenchPlan.Outstanding"/> requests of each session in progress: sends the next one when one is answered.
    /// </summary>
    public async Task<Throughput> MeasureThroughputAsync(CancellationToken stop)
    {
        using var over = CancellationTokenSource.CreateLinkedTokenSource(stop);
        var workers = Enumerable.Range(0, plan.Sessions * plan.Outstanding).Select(_ => Task.Run(() => WorkAsync(over.Token))).ToArray();
        try
        {
            await Task.Delay(plan.Warmup, stop);
            var (answered, failed, start) = (Interlocked.Read(ref _answered), Interlocked.Read(ref _failed), Stopwatch.GetTimestamp());
            await Task.Delay(plan.Duration, stop);
            return new Throughput(
                Interlocked.Read(ref _answered) - answered, Interlocked.Read(ref _failed) - failed, Stopwatch.GetElapsedTime(start));
        }
        finally
        {
            await over.CancelAsync();
            await Task.WhenAll(workers);
        }
    }

    /// <summary>
    /// Sends requests at fixed times, whether the earlier ones are answered or not, and measures each latency from that time. If a server
    /// pauses for a second, this delays all requests that were due in that second, and not only one ("coordinated omission").
    /// </summary>
    public async Task<Latency> MeasureLatencyAsync(double rate, CancellationToken stop)
    {
        var histogram = new LatencyHistogram();
        var failed = Interlocked.Read(ref _failed);
        var start = Stopwatch.GetTimestamp();
        var counts = start + ToTicks(plan.Warmup);
        await Task.Factory.StartNew(
            () => Generate(rate, (start, counts, counts + ToTicks(plan.Duration)), histogram, stop), stop,
            TaskCreationOptions.LongRunning, TaskScheduler.Default);

        // Wait for all requests even when stopped: a late create would survive the cleanup. Each request has a timeout.
        while (Interlocked.Read(ref _underWay) > 0)
            await Task.Delay(1, CancellationToken.None);
        stop.ThrowIfCancellationRequested();
        return new Latency(rate, histogram, Interlocked.Read(ref _failed) - failed, Stopwatch.GetElapsedTime(counts));
    }

    private static long ToTicks(TimeSpan span) => (long)(span.TotalSeconds * Stopwatch.Frequency);

    private async Task WorkAsync(CancellationToken over)
    {
        while (!over.IsCancellationRequested)
        {
            if (await TryAskAsync())
                Interlocked.Increment(ref _answered);
            else
                Interlocked.Increment(ref _failed);
        }
    }

    // Runs on its own thread.
    private void Generate(
        double rate, (long Start, long Counts, long End) times, LatencyHistogram histogram, CancellationToken stop)
    {
        var interval = Stopwatch.Frequency / rate;
        for (long made = 0; !stop.IsCancellationRequested; made++)
        {
            var due = times.Start + (long)(made * interval);
            if (due >= times.End)
                return;
            while (Stopwatch.GetTimestamp() is var now && now < due)
                FineSleep.Until(due - now);
            while (Interlocked.Read(ref _underWay) >= MaxUnderWay && !stop.IsCancellationRequested)
                Thread.Sleep(1);
            Interlocked.Increment(ref _underWay);
            _ = AskAtAsync(due, due >= times.Counts ? histogram : null);
        }
    }

    // If so many requests are in progress, the next ones wait here. Their latency includes this time.
    private long MaxUnderWay => 10_000L * plan.Sessions;

    private async Task AskAtAsync(long due, LatencyHistogram? histogram)
    {
        try
        {
            var isAnswered = await TryAskAsync();
            if (isAnswered)
                histogram?.Record(Stopwatch.GetElapsedTime(due));
            else if (histogram is not null)
                Interlocked.Increment(ref _failed);
        }
        finally
        {
            Interlocked.Decrement(ref _underWay);
        }
    }

    private async ValueTask<bool> TryAskAsync()
    {
        try
        {
            await ask(Interlocked.Increment(ref _number));
            return true;
        }
        catch (ZooKeeperException e)
        {
            Interlocked.CompareExchange(ref _firstFailure, e, null);

            // Count failures and continue: they are part of the result.
            return false;
        }
    }
}

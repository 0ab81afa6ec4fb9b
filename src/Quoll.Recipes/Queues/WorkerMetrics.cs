using System.Diagnostics.Metrics;
using System.Runtime.CompilerServices;
using Quoll.Client;

namespace Quoll.Recipes.Queues;

/// <summary>The metrics of queues, in the client's meter. Only the gauge of dead letters costs a request.</summary>
internal static class WorkerMetrics
{
    /// <summary>Weak, so that a reader that is never closed does not keep its client alive.</summary>
    public static readonly ConditionalWeakTable<QueueReader, string> Readers = [];

    public static readonly Meter Meter = new(Telemetry.Name);
    private static readonly double[] Seconds = [0.01, 0.1, 1, 10, 60, 300, 3600];

    public static readonly Histogram<double> Attempts = Meter.CreateHistogram(
        "zookeeper.queue.attempt.duration", "s", "Duration of the attempts at items.",
        advice: Telemetry.Buckets(Seconds));

    public static readonly Histogram<double> Waits = Meter.CreateHistogram(
        "zookeeper.queue.wait.duration", "s", "Time until an item's first attempt.",
        advice: Telemetry.Buckets(Seconds));

    public static readonly Counter<long> DeadLetters = Meter.CreateCounter<long>(
        "zookeeper.queue.dead_letters", "{item}", "Items that this process has set aside.");

    static WorkerMetrics()
    {
        Meter.CreateObservableGauge(
            "zookeeper.queue.items", () => Observe<int>(reader => reader.Ask(view => view.Count)),
            "{item}", "The length of the queues that this process consumes.");
        Meter.CreateObservableGauge(
            "zookeeper.queue.dead_items", () => Observe(reader => reader.CountDead()),
            "{item}", "The dead letters of the queues that this process consumes.");
        Meter.CreateObservableGauge(
            "zookeeper.queue.oldest.age", () => Observe<double>(reader => reader.Ask(view => view.LongestWait())),
            "s", "The longest time for which a due item has waited for its first attempt.");
    }

    public static KeyValuePair<string, object?> At(string path) => new("zookeeper.path", path);

    public static KeyValuePair<string, object?> State(string state) => new("zookeeper.state", state);

    private static IEnumerable<Measurement<T>> Observe<T>(Func<QueueReader, T?> read)
        where T : struct
    {
        foreach (var (reader, path) in Readers.Where(one => one.Key.HasSession).DistinctBy(one => one.Value))
        {
            if (read(reader) is { } value)
                yield return new Measurement<T>(value, At(path));
        }
    }
}

using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using System.Runtime.CompilerServices;
using Quoll.Recipes.Queues;

namespace Quoll.Recipes.Partitioning;

/// <summary>Reports a group in the metric <c>zookeeper.partitions</c>, also while it has no work here.</summary>
internal sealed class PartitionGauge : IDisposable
{
    /// <summary>The gauges of this process, each with its group's path.</summary>
    private static readonly ConditionalWeakTable<PartitionGauge, string> All = [];

    static PartitionGauge()
    {
        WorkerMetrics.Meter.CreateObservableUpDownCounter(
            "zookeeper.partitions", Measure, "{partition}",
            "The partitions of this process that are owned, failing or stuck.");
        WorkerMetrics.Meter.CreateObservableGauge(
            "zookeeper.group.partitions",
            () => All.DistinctBy(each => each.Value)
                .Select(each => new Measurement<int>(each.Key.Partitions, WorkerMetrics.At(each.Value))),
            "{partition}", "The number of partitions with which this process joins a group.");
    }

    public PartitionGauge(string path, int partitions)
    {
        Partitions = partitions;
        All.Add(this, path);
    }

    public int Partitions { get; }

    /// <summary>The work on each partition.</summary>
    public ConcurrentDictionary<int, PartitionWork> Owned { get; } = new();

    public void Dispose() => All.Remove(this);

    private static IEnumerable<Measurement<int>> Measure()
    {
        foreach (var group in All.GroupBy(each => each.Value, each => each.Key))
        {
            var (at, owned) = (WorkerMetrics.At(group.Key), group.SelectMany(each => each.Owned.Values).ToArray());
            yield return new(owned.Length, at, WorkerMetrics.State("owned"));
            yield return new(owned.Count(work => work.Error is not null), at, WorkerMetrics.State("failing"));
            yield return new(owned.Count(work => work.IsStuck), at, WorkerMetrics.State("stuck"));
        }
    }
}

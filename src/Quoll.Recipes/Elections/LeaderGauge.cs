using System.Diagnostics.Metrics;
using System.Runtime.CompilerServices;
using Quoll.Client;

namespace Quoll.Recipes.Elections;

/// <summary>Reports a candidate in the metric <c>zookeeper.election.leader</c>.</summary>
internal sealed class LeaderGauge : IDisposable
{
    /// <summary>The gauges of this process, each with its election's path.</summary>
    private static readonly ConditionalWeakTable<LeaderGauge, string> All = [];
    private static readonly Meter Meter = new(Telemetry.Name);

    static LeaderGauge() => Meter.CreateObservableGauge(
        "zookeeper.election.leader",
        () => All.GroupBy(each => each.Value, each => each.Key.Term is { IsLost: false } ? 1 : 0)
            .Select(election => new Measurement<int>(election.Max(), [new("zookeeper.path", election.Key)])),
        description: "1 while this process leads an election, and 0 while it is a candidate.");

    public LeaderGauge(string path) => All.Add(this, path);

    public LockHandle? Term { get; set; }

    public void Dispose() => All.Remove(this);
}

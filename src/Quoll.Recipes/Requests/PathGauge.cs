using System.Diagnostics.Metrics;
using System.Runtime.CompilerServices;
using Quoll.Client;

namespace Quoll.Recipes.Requests;

/// <summary>A gauge for each path: 1 if a condition holds for any of its objects in this process, else 0.</summary>
internal sealed class PathGauge<T>
    where T : class
{
    private static readonly Meter Meter = new(Telemetry.Name);

    /// <summary>Weak, so that an object that is never removed does not keep its client alive.</summary>
    private readonly ConditionalWeakTable<T, string> _paths = [];

    public PathGauge(string name, string description, Func<T, bool> holds) => Meter.CreateObservableGauge(
        name,
        () => _paths.GroupBy(each => each.Value, each => holds(each.Key) ? 1 : 0)
            .Select(path => new Measurement<int>(path.Max(), [new("zookeeper.path", path.Key)])),
        description: description);

    public void Add(T measured, string path) => _paths.AddOrUpdate(measured, path);

    public void Remove(T measured) => _paths.Remove(measured);
}

using Quoll.Recipes.Requests;

namespace Quoll.Recipes.Elections;

/// <summary>Reports a candidate in the metric <c>zookeeper.election.leader</c>.</summary>
internal sealed class LeaderGauge : IDisposable
{
    private static readonly PathGauge<LeaderGauge> All = new(
        "zookeeper.election.leader", "1 while this process leads an election, and 0 while it is a candidate.",
        candidate => candidate.Term is { IsLost: false });

    public LeaderGauge(string path) => All.Add(this, path);

    public LockHandle? Term { get; set; }

    public void Dispose() => All.Remove(this);
}

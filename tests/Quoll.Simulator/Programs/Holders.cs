namespace Quoll.Simulator.Programs;

/// <summary>
/// The processes that hold something that only a limited number may hold, such as a lock. A paused process does not count: when it
/// continues, it learns of a loss before it does anything else.
/// </summary>
internal sealed class Holders(Simulation simulation, string what, int max = 1)
{
    private readonly List<(SimProcess Process, object Held, Func<bool> IsLost)> _holders = [];

    /// <summary>The processes that hold the thing now, without the paused ones.</summary>
    public IReadOnlyList<SimProcess> Counting =>
        [.. _holders.Where(holder => !holder.Process.IsPaused && !holder.IsLost()).Select(holder => holder.Process)];

    public void Add(SimProcess process, object held, Func<bool> isLost)
    {
        _holders.Add((process, held, isLost));
        Check();
    }

    public void Remove(object held) => _holders.RemoveAll(holder => holder.Held == held);

    /// <summary>Reports a fault if too many processes hold the same thing.</summary>
    public void Check()
    {
        if (_holders.Count > max && Counting is { } counting && counting.Count > max)
            simulation.Report($"processes {string.Join(", ", counting.Select(each => each.Number))} hold {what} at the same time");
    }
}

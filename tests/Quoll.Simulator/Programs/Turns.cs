namespace Quoll.Simulator.Programs;

/// <summary>Counts successes, and records which processes succeeded after the last fault. All must.</summary>
internal sealed class Turns
{
    private readonly HashSet<int> _since = [];
    private bool _isQuiet;

    public int Count { get; private set; }

    public void Add(SimProcess process)
    {
        Count++;
        if (_isQuiet)
            _since.Add(process.Number);
    }

    public void OnQuiet() => _isQuiet = true;

    /// <summary>True if any process succeeded after the last fault.</summary>
    public bool IsAnybodys => _since.Count > 0;

    /// <param name="what">The violation about a process that did not succeed.</param>
    public IEnumerable<string> Missing(string what) =>
        Enumerable.Range(0, ProgramRun.Processes).Where(number => !_since.Contains(number)).Select(number => $"process {number} {what}");
}

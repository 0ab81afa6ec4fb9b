namespace Quoll.Core.Zab;

/// <summary>A leader's metrics for operators.</summary>
internal sealed class LeaderStats
{
    /// <summary>The sizes in bytes of the transactions that the leader has proposed.</summary>
    public Summary Sizes { get; } = new();

    /// <summary>The size of the last one; -1 before the first.</summary>
    public int LastSize { get; private set; } = -1;

    /// <summary>The time at which the leader began to serve.</summary>
    public Instant Since { get; set; }

    public void OnProposed(int size)
    {
        LastSize = size;
        Sizes.Add(size);
    }
}

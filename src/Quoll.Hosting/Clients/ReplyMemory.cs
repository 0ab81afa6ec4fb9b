using Quoll.Core;

namespace Quoll.Hosting.Clients;

/// <summary>Counts the bytes that wait for all clients, on any thread. Shared bytes count once.</summary>
internal sealed class ReplyMemory(ReplyBudget budget)
{
    /// <summary>The objects around some bytes, and their place in a queue.</summary>
    private const int Overhead = 128;

    private long _bytes;

    public long Bytes => Volatile.Read(ref _bytes);

    public bool IsOverBudget => Bytes > budget.Limit;

    public bool IsOverHardLimit => Bytes > budget.HardLimit;

    /// <summary>The events of a single step can get this far, before the server has closed any connection.</summary>
    public bool IsExhausted => Bytes > budget.HardLimit + (budget.Limit / 4);

    public void Hold(SharedBytes bytes)
    {
        if (Interlocked.Increment(ref bytes.Holders) == 1)
            Interlocked.Add(ref _bytes, bytes.Length + Overhead);
    }

    public void Release(SharedBytes bytes)
    {
        if (Interlocked.Decrement(ref bytes.Holders) == 0)
            Interlocked.Add(ref _bytes, -bytes.Length - Overhead);
    }
}

using System.Runtime.CompilerServices;
using Quoll.Core;

namespace Quoll.Hosting.Clients;

/// <summary>Counts the bytes that wait for all clients, on any thread. Shared bytes count once.</summary>
internal sealed class ReplyMemory(ReplyBudget budget)
{
    private readonly StrongBox<long> _bytes = new();

    public long Bytes => Volatile.Read(ref _bytes.Value);

    /// <summary>The rest of the budget is reserved for the clients that read promptly.</summary>
    public bool IsTight
    {
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        get => Bytes > budget.LimitOfSlowReaders;
    }

    public bool IsOverHardLimit => Bytes > budget.HardLimit;

    /// <summary>The events of a single step can get this far, before the server has closed any connection.</summary>
    public bool IsExhausted => Bytes > budget.HardLimit + (budget.Limit / 4);

    public void Hold(in ReplyPart part)
    {
        if (part.Owner is not { } owner)
            return;
        owner.Hold(_bytes);
        Interlocked.Add(ref _bytes.Value, OverheadOf(part));
    }

    public void Release(in ReplyPart part)
    {
        if (part.Owner is not { } owner)
            return;
        owner.Release();
        Interlocked.Add(ref _bytes.Value, -OverheadOf(part));
    }

    private static long OverheadOf(in ReplyPart part) => SharedBytes.Overhead + (part.Selection?.Size ?? 0);
}

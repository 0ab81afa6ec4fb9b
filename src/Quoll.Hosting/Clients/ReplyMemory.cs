using System.Runtime.CompilerServices;
using Quoll.Core;

namespace Quoll.Hosting.Clients;

/// <summary>Counts the bytes that wait for all clients, on any thread. Shared bytes count once.</summary>
internal sealed class ReplyMemory(ReplyBudget budget)
{
    /// <summary>The objects around some bytes, and also a place in a queue, whose array doubles.</summary>
    private const int Overhead = 80;

    private long _bytes;
    private Action<SharedBytes>? _onLeftTree;

    public long Bytes => Volatile.Read(ref _bytes);

    /// <summary>The rest of the budget is reserved for the clients that read promptly.</summary>
    public bool IsTight
    {
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        get => Bytes > budget.LimitOfSlowReaders;
    }

    /// <inheritdoc cref="ReplyBudget.Window"/>
    public int Window => (int)budget.WindowBeside(Bytes);

    public bool IsOverHardLimit => Bytes > budget.HardLimit;

    /// <summary>The events of a single step can get this far, before the server has closed any connection.</summary>
    public bool IsExhausted => Bytes > budget.HardLimit + (budget.Limit / 4);

    public void Hold(in ReplyPart part)
    {
        if (part.Owner is not { } owner)
            return;
        owner.OnLeftTree = _onLeftTree ??= OnLeftTree;
        Interlocked.Add(ref _bytes, SizeOf(part, isOnlyHolder: Interlocked.Increment(ref owner.Holders) == 1));
    }

    public void Release(in ReplyPart part)
    {
        if (part.Owner is { } owner)
            Interlocked.Add(ref _bytes, -SizeOf(part, isOnlyHolder: Interlocked.Decrement(ref owner.Holders) == 0));
    }

    private void OnLeftTree(SharedBytes value)
    {
        if (Interlocked.Add(ref value.Holders, -SharedBytes.Tree) > 0)
            budget.OnValueReplaced(held: Interlocked.Add(ref _bytes, Overhead + value.Length));
    }

    private static long SizeOf(in ReplyPart part, bool isOnlyHolder) =>
        Overhead + (part.Selection?.Size ?? 0) + (isOnlyHolder ? Overhead + part.Owner!.Length : 0);
}

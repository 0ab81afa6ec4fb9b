using System.Runtime.CompilerServices;
using Quoll.Core;

namespace Quoll.Hosting.Clients;

/// <summary>Counts the bytes that wait for all clients, on any thread. Shared bytes count once.</summary>
internal sealed class ReplyMemory(ReplyBudget budget)
{
    /// <summary>The objects around some bytes, and also a place in a queue, whose array doubles.</summary>
    private const int Overhead = 80;

    private long _bytes;
    private long _replaced;   // the part of them that has left the tree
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

    public bool IsOverHardLimit => Bytes > HardLimit;

    /// <summary>The events of a single step can get this far, before the server has closed any connection.</summary>
    public bool IsExhausted => Bytes > HardLimit + (budget.Limit / 4);

    public bool HasTooManyReplaced => Volatile.Read(ref _replaced) > RoomForReplaced;

    /// <summary>An import may overwrite a hundred large values that slow clients are still receiving.</summary>
    private long RoomForReplaced => budget.Limit / 2 * 3;

    private long HardLimit => budget.HardLimit + Math.Min(Volatile.Read(ref _replaced), RoomForReplaced);

    /// <summary>
    /// Divides shared bytes among their holders. A value in the tree counts nothing, while the short rest of a long
    /// reply keeps all of that reply in memory.
    /// </summary>
    public static long ShareOf(in ReplyPart part) =>
        part.Owner is { } owner ? OverheadOf(part) + ((Overhead + (long)owner.Length) / owner.Holders) : 0;

    public void Hold(in ReplyPart part)
    {
        if (part.Owner is not { } owner)
            return;
        owner.OnLeftTree = _onLeftTree ??= OnLeftTree;
        Interlocked.Add(ref _bytes, OverheadOf(part));
        if (Interlocked.Increment(ref owner.Holders) == 1)
            Count(owner, sign: 1);
    }

    public void Release(in ReplyPart part)
    {
        if (part.Owner is not { } owner)
            return;
        Interlocked.Add(ref _bytes, -OverheadOf(part));
        if (Interlocked.Decrement(ref owner.Holders) == 0)
            Count(owner, sign: -1);
    }

    private static long OverheadOf(in ReplyPart part) => Overhead + (part.Selection?.Size ?? 0);

    private void OnLeftTree(SharedBytes value)
    {
        if (Interlocked.Add(ref value.Holders, -SharedBytes.Tree) > 0)
            Count(value, sign: 1);
    }

    private void Count(SharedBytes shared, long sign)
    {
        Interlocked.Add(ref _bytes, sign * (Overhead + shared.Length));
        if (shared.IsValue)
            Interlocked.Add(ref _replaced, sign * shared.Length);
    }
}

using System.Runtime.CompilerServices;
using Quoll.Protocol;

namespace Quoll.Core;

/// <summary>
/// Bytes of replies that never change, so that connections can wait with them without a copy. They count once in the
/// budget for replies, and only while nothing but replies keeps them in memory.
/// </summary>
internal sealed class SharedBytes(ReadOnlyMemory<byte> memory)
{
    /// <summary>The objects around some bytes, and also a place in a queue, whose array doubles.</summary>
    public const int Overhead = 80;

    /// <summary>The tree counts as so many holders.</summary>
    private const int Tree = 1 << 30;

    private int _holders;
    private StrongBox<long>? _total;

    /// <summary>True while a reply waits with these bytes.</summary>
    public bool IsHeld => _holders % Tree > 0;

    public ReadOnlyMemory<byte> Memory => memory;

    public int Length => memory.Length;

    /// <summary>Returns a value that the tree holds until it calls <see cref="LeaveTree"/>.</summary>
    public static SharedBytes InTree(ReadOnlyMemory<byte> value) => new(value) { _holders = Tree };

    /// <summary>A reply waits with these bytes. Any thread may call this, and <see cref="Release"/>.</summary>
    /// <param name="total">The bytes that wait for all clients.</param>
    public void Hold(StrongBox<long> total)
    {
        _total = total;
        if (Interlocked.Increment(ref _holders) == 1)
            Interlocked.Add(ref total.Value, Overhead + Length);
    }

    public void Release()
    {
        if (Interlocked.Decrement(ref _holders) == 0)
            Interlocked.Add(ref _total!.Value, -(Overhead + Length));
    }

    public void LeaveTree()
    {
        if (Interlocked.Add(ref _holders, -Tree) > 0)
            Interlocked.Add(ref _total!.Value, Overhead + Length);
    }

    /// <summary>Null if the heap has no room in one piece. That must fail one read, and not the server.</summary>
    public static byte[]? TryAllocate(long length)
    {
        try
        {
            return LargeArray.Uninitialized((int)length);
        }
        catch (OutOfMemoryException)
        {
            return null;
        }
    }
}

using Quoll.Protocol;

namespace Quoll.Core;

/// <summary>
/// Bytes of replies that never change, so that connections can wait with them without a copy. They count once in the
/// budget for replies, and only while nothing but replies keeps them in memory.
/// </summary>
internal sealed class SharedBytes(ReadOnlyMemory<byte> memory)
{
    /// <summary>The tree counts as so many holders.</summary>
    public const int Tree = 1 << 30;

    private int _holders;

    /// <summary>The number of replies that wait with these bytes. The host counts them, on several threads.</summary>
    public ref int Holders => ref _holders;

    /// <summary>Set by a host that counts the holders. It then also removes the tree from them.</summary>
    public Action<SharedBytes>? OnLeftTree { get; set; }

    /// <summary>True while a reply waits with these bytes.</summary>
    public bool IsHeld => _holders % Tree > 0;

    /// <summary>The bytes are, or were, the value of a znode.</summary>
    public bool IsValue { get; private init; }

    /// <summary>The bytes are an <see cref="EventBlock"/>, of which each client needs only some ranges.</summary>
    public bool HasEvents { get; init; }

    /// <summary>The total length of the ranges that have had to wait. A lost update costs one copy.</summary>
    public long Awaited { get; set; }

    public ReadOnlyMemory<byte> Memory => memory;

    public int Length => memory.Length;

    /// <summary>Returns a value that the tree holds until it calls <see cref="LeaveTree"/>.</summary>
    public static SharedBytes InTree(ReadOnlyMemory<byte> value) => new(value) { _holders = Tree, IsValue = true };

    public void LeaveTree()
    {
        if (OnLeftTree is { } report)
            report(this);
        else
            _holders -= Tree;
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

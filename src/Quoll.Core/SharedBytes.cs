using Quoll.Protocol;

namespace Quoll.Core;

/// <summary>Bytes of replies that never change, so that connections can wait with them without a copy.</summary>
internal sealed class SharedBytes(ReadOnlyMemory<byte> memory)
{
    private int _holders;

    /// <summary>The number of replies that wait with these bytes. The host counts them, on several threads.</summary>
    public ref int Holders => ref _holders;

    public ReadOnlyMemory<byte> Memory => memory;

    public int Length => memory.Length;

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

using System.Buffers;

namespace Quoll.Protocol;

/// <summary>
/// Allocates the arrays whose size or number clients determine. The garbage collector cannot put a large array into
/// memory that small objects have left, and releases that memory only gradually. So an allocation can fail at the
/// heap's limit although a third of the heap is empty. An aggressive collection releases that memory at once, and these
/// methods then try a second time.
/// </summary>
internal static class LargeArray
{
    public static T[] Zeroed<T>(int length) => Allocate(static count => new T[count], length);

    public static byte[] Uninitialized(int length) =>
        Allocate(static count => GC.AllocateUninitializedArray<byte>(count), length);

    /// <summary>Returns an uninitialized array that never moves.</summary>
    public static byte[] Pinned(int length) =>
        Allocate(static count => GC.AllocateUninitializedArray<byte>(count, pinned: true), length);

    /// <summary>Rents an array from <see cref="ArrayPool{T}.Shared"/>.</summary>
    public static byte[] Rent(int length) => Allocate(static count => ArrayPool<byte>.Shared.Rent(count), length);

    public static byte[] Copy(ReadOnlySpan<byte> bytes) => Copy(bytes, bytes.Length);

    /// <summary>Returns an array of the given length that begins with a copy of the bytes.</summary>
    public static byte[] Copy(ReadOnlySpan<byte> bytes, int length)
    {
        var copy = Zeroed<byte>(length);
        bytes.CopyTo(copy);
        return copy;
    }

    private static T[] Allocate<T>(Func<int, T[]> allocate, int length)
    {
        try
        {
            return allocate(length);
        }
        catch (OutOfMemoryException)
        {
            GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
            return allocate(length);
        }
    }
}

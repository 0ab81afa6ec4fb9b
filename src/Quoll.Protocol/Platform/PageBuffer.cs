using System.Runtime.InteropServices;

namespace Quoll.Protocol.Platform;

/// <summary>
/// Page-aligned native memory for direct I/O. Unlike a large pinned array, allocating it triggers no garbage
/// collection, and it is freed as soon as it is disposed.
/// </summary>
internal sealed unsafe class PageBuffer(int length) : IDisposable
{
    private const int PageSize = 4096;
    private void* _start = NativeMemory.AlignedAlloc((nuint)length, PageSize);

    public Span<byte> Span => _start is null ? throw new ObjectDisposedException(null) : new Span<byte>(_start, length);

    public void Dispose()
    {
        NativeMemory.AlignedFree(_start);
        _start = null;
    }
}

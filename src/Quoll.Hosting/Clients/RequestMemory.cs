namespace Quoll.Hosting.Clients;

/// <summary>Counts the buffers of the requests that the peer has not taken, on any thread.</summary>
internal sealed class RequestMemory(long limit)
{
    /// <summary>Buffers up to this size are a part of each connection's own memory, and need no room here.</summary>
    public const int Small = 2048;

    /// <summary>Buffers up to this size, such as that of a ping, are a part even of an idle connection.</summary>
    public const int Tiny = 256;

    private long _bytes;
    private long _recordBytes;
    private long _smallBytes;

    /// <summary>The small buffers take as much as the large ones may.</summary>
    public bool HasManySmall => Volatile.Read(ref _smallBytes) > limit;

    public long Bytes => Volatile.Read(ref _bytes);

    /// <summary>
    /// The buffers that TLS keeps for requests that are arriving. They take no room from <see cref="Limit"/>: only
    /// the end of those requests frees them, so the requests would wait for each other.
    /// </summary>
    public long RecordBytes => Volatile.Read(ref _recordBytes);

    public long Limit => limit;

    /// <summary>The room for reading more than a connection needs next. The other half is for large requests.</summary>
    public long Spare => (limit / 2) - Bytes;

    public void AddRecordBytes(long change) => Interlocked.Add(ref _recordBytes, change);

    public void OnResized(long before, long after)
    {
        if (before > Small || after > Small)
            Interlocked.Add(ref _bytes, (after > Small ? after : 0) - (before > Small ? before : 0));
        if (IfSmall(after) - IfSmall(before) is not 0 and var change)
            Interlocked.Add(ref _smallBytes, change);
    }

    private static long IfSmall(long size) => size is > Tiny and <= Small ? size : 0;
}

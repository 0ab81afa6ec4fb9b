using Quoll.Core;
using Quoll.Hosting.Clients;
using Quoll.Server.Tls;

namespace Quoll.Server.Epoll;

/// <summary>
/// Counts the buffers that a TLS connection needs for large records. Unless <see cref="TlsCost.HasHook"/>, OpenSSL
/// keeps them until the connection ends. Most clients never need them, so they count only from their first use.
/// </summary>
internal sealed class RecordBuffers(MemoryAccount account, RequestMemory requests) : IDisposable
{
    /// <summary>
    /// Records up to this length fit the buffers that the handshake has left. Without this threshold, thousands of
    /// clients that only ping and hold locks would count twice their size.
    /// </summary>
    private const int SmallRecord = 2048;

    /// <summary>The growth of one direction's buffers for a full record, as when clients write large values.</summary>
    private const int OfOpenSsl = 28 * 1024;

    /// <summary>
    /// When hundreds of clients write large values at once, most wait for room. Each keeps a decrypted record
    /// meanwhile, and the buffer for the next one.
    /// </summary>
    private const int OfWaitingRequest = 48 * 1024;

    private readonly MemoryReservation _sending = new(account, MemoryPart.Connections);
    private readonly MemoryReservation _receiving = new(account, MemoryPart.Connections);
    private int _ofRequest;

    public long Bytes => _sending.Bytes + _receiving.Bytes;

    /// <summary>
    /// Large records only make sending faster. If thousands of clients each read one large value, their buffers must
    /// not take the room of new clients.
    /// </summary>
    private bool HasRoomToSpare => account.UseOf(MemoryPart.Connections) < account.LimitOf(MemoryPart.Connections) / 4;

    /// <summary>
    /// If all 4,800 clients of a server in 512 MB write large values at once, the kernel would kill it before shedding
    /// has freed any memory.
    /// </summary>
    private bool IsExhausted => requests.RecordBytes - requests.Limit
        > Math.Max(account.SheddingLimit - account.UseOf(MemoryPart.Connections), 0);

    /// <summary>The first comparison spares the reads of a server with few clients the calculation.</summary>
    private bool IsFull => account.UseOf(MemoryPart.Connections) >= account.Limits.GuaranteeOf(MemoryPart.Connections)
        && account.ExcessOf(MemoryPart.Connections) >= 0;

    /// <summary>
    /// Many small records at once grow the buffers like a large one. So a full server reads in small pieces, until a
    /// record turns out to be large.
    /// </summary>
    /// <param name="window">The most bytes that the connection may read.</param>
    /// <param name="pending">See <see cref="MemoryTls.Pending"/>.</param>
    public int ReadLengthFor(int window, int pending)
    {
        var room = SmallRecord - 1 - pending;
        return _ofRequest == 0 && room > 0 && IsFull ? Math.Min(window, room) : window;
    }

    public int RecordLengthFor(int bytes)
    {
        if (TlsCost.HasHook)
            return TlsStream.MaxRecord;
        if (_sending.Bytes == 0 && bytes > SmallRecord && HasRoomToSpare)
            _sending.Add(OfOpenSsl, native: OfOpenSsl);
        return _sending.Bytes > 0 ? TlsStream.MaxRecord : SmallRecord;
    }

    /// <summary>So many bytes are about to be decrypted. They may all belong to one record.</summary>
    /// <returns>False if the connection must be closed instead.</returns>
    public bool TryReceive(int bytes)
    {
        if (bytes < SmallRecord)
            return true;
        if (_ofRequest == 0 && IsExhausted)
            return false;
        var growth = (OfOpenSsl * Math.Min(bytes, TlsStream.MaxRecord) / TlsStream.MaxRecord) - _receiving.Bytes;
        if (growth > 0 && !TlsCost.HasHook)
            _receiving.Add(growth, native: growth);
        CountForRequest(OfWaitingRequest);
        return true;
    }

    /// <summary>The socket is empty, and no record is incomplete.</summary>
    public void OnDrained() => CountForRequest(0);

    public void Dispose()
    {
        _sending.Dispose();
        _receiving.Dispose();
        CountForRequest(0);
    }

    private void CountForRequest(int bytes)
    {
        if (bytes != _ofRequest)
            requests.AddRecordBytes(bytes - Interlocked.Exchange(ref _ofRequest, bytes));
    }
}

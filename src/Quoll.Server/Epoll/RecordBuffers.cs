using Quoll.Core;
using Quoll.Server.Tls;

namespace Quoll.Server.Epoll;

/// <summary>
/// Counts the buffers that a TLS connection needs for large records. OpenSSL keeps them until the connection ends, and
/// they double its memory. Most clients never need them, so they count only from their first use.
/// </summary>
internal sealed class RecordBuffers(MemoryAccount account) : IDisposable
{
    /// <summary>Records up to this length fit the buffers that the handshake has left.</summary>
    public const int SmallRecord = 2048;

    private const int OfOpenSsl = 28 * 1024;

    /// <summary>A request that waits for room keeps a decrypted record, and the buffer for the next one.</summary>
    private const int OfWaitingRequest = 48 * 1024;

    private readonly MemoryReservation _sending = new(account, MemoryPart.Connections);
    private readonly MemoryReservation _receiving = new(account, MemoryPart.Connections);
    private readonly MemoryReservation _request = new(account, MemoryPart.Connections);

    public long Bytes => _sending.Bytes + _receiving.Bytes;

    public bool ReceivesLarge => _request.Bytes > 0;

    private long Free => -account.ExcessOf(MemoryPart.Connections);

    /// <summary>Large records only make sending faster, so they leave most of the memory to new clients.</summary>
    public int RecordLengthFor(int bytes)
    {
        if (_sending.Bytes == 0 && bytes > SmallRecord && Free > 3 * account.UseOf(MemoryPart.Connections))
            _sending.TryAdd(OfOpenSsl, native: OfOpenSsl);
        return _sending.Bytes > 0 ? TlsStream.MaxRecord : SmallRecord;
    }

    public bool TryReceiveLarge()
    {
        if (ReceivesLarge || Free <= 0)
            return ReceivesLarge;
        var hasBuffer = _receiving.Bytes > 0 || _receiving.TryAdd(OfOpenSsl, native: OfOpenSsl);
        return hasBuffer && _request.TryAdd(OfWaitingRequest);
    }

    /// <summary>The socket is empty, and no record is incomplete.</summary>
    public void OnDrained()
    {
        if (ReceivesLarge)
            _request.Dispose();
    }

    public void Dispose()
    {
        _sending.Dispose();
        _receiving.Dispose();
        _request.Dispose();
    }
}

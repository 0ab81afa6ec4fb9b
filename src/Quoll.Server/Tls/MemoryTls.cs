using System.Buffers;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Threading.Tasks.Sources;
using Quoll.Hosting.Clients;

namespace Quoll.Server.Tls;

/// <summary>
/// Runs TLS after the handshake from memory to memory, on the caller's thread and without waiting. One thread at a time
/// decrypts, while one at a time encrypts.
/// </summary>
/// <param name="stream">Its <see cref="TransportStream"/> reads and writes here.</param>
/// <param name="unread">Records that have left the socket with the handshake.</param>
/// <param name="ownBuffer">
/// The buffer for a decrypted record. With null, the connection borrows that of its thread, so the same thread must
/// decrypt for its whole life.
/// </param>
internal sealed class MemoryTls(TlsStream stream, byte[] unread, byte[]? ownBuffer) : IValueTaskSource<int>
{
    /// <summary>Each record takes about a microsecond, and an event is a record.</summary>
    private const int RecordsAtOnce = 256;

    /// <summary>The waiting reads of all the thread's connections share this, since only one runs at a time.</summary>
    [ThreadStatic]
    private static byte[]? _decrypted;

    [ThreadStatic]
    private static ArrayBufferWriter<byte>? _encrypted;

    private readonly FrameBoundaries _frames = new();
    private ManualResetValueTaskSourceCore<int> _moreRecords;
    private ReadOnlyMemory<byte> _records = unread;
    private Memory<byte>? _wanted;
    private ValueTask<int>? _read;

    /// <summary>The other side has sent close_notify, or a corrupt record.</summary>
    public bool HasEnded { get; private set; }

    /// <summary>The end was not a close_notify.</summary>
    public bool HasFailed { get; private set; }

    /// <summary>The bytes that were received since the last record was complete.</summary>
    public int Pending { get; private set; }

    /// <summary>Decrypts received bytes. The first call passes none, and gets what came with the handshake.</summary>
    public void Decrypt(ReadOnlyMemory<byte> records, FrameBuffer into)
    {
        _records = records.IsEmpty ? _records : records;
        Pending += _records.Length;
        ContinueRead();
        var buffer = ownBuffer ?? (_decrypted ??= new byte[TlsStream.MaxRecord]);
        try
        {
            while (!HasEnded && TryRead(buffer) is { } count)
            {
                into.Append(buffer.AsSpan(0, count));
                (HasEnded, Pending) = (count == 0, 0);
            }
        }
        catch (Exception e) when (IsFailure(e))
        {
            (HasEnded, HasFailed) = (true, true);
        }

        _records = default;
    }

    /// <summary>Encrypts some frames, or parts of them (see <see cref="TlsStream.EndRecordsWithFrames"/>).</summary>
    /// <param name="frames">The next bytes for the other side.</param>
    /// <param name="maxRecord">The most bytes in one record.</param>
    /// <param name="taken">The number of them that were encrypted.</param>
    /// <returns>The records, valid until this thread's next call; empty if the connection is broken.</returns>
    public ReadOnlySpan<byte> Encrypt(ReadOnlySpan<byte> frames, int maxRecord, out int taken)
    {
        (_encrypted ??= new()).ResetWrittenCount();
        taken = 0;
        try
        {
            for (var records = 0; taken < frames.Length && records < RecordsAtOnce; records++)
            {
                var length = _frames.Advance(frames[taken..Math.Min(frames.Length, taken + maxRecord)]);
                stream.Write(frames.Slice(taken, length));
                taken += length;
            }

            return _encrypted.WrittenSpan;
        }
        catch (Exception e) when (IsFailure(e))
        {
            return default;
        }
    }

    /// <summary>The stream reads from its transport.</summary>
    public ValueTask<int> OnReadAsync(Memory<byte> buffer)
    {
        if (!_records.IsEmpty)
            return new(MoveTo(buffer));
        _moreRecords.Reset();
        _wanted = buffer;
        return new(this, _moreRecords.Version);
    }

    /// <summary>The stream writes to its transport, within <see cref="Encrypt"/>.</summary>
    public static void OnWrite(ReadOnlySpan<byte> record) => _encrypted!.Write(record);

    int IValueTaskSource<int>.GetResult(short token) => _moreRecords.GetResult(token);

    ValueTaskSourceStatus IValueTaskSource<int>.GetStatus(short token) => _moreRecords.GetStatus(token);

    void IValueTaskSource<int>.OnCompleted(
        Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
        _moreRecords.OnCompleted(continuation, state, token, flags);

    private static bool IsFailure(Exception e) =>
        e is IOException or AuthenticationException or InvalidOperationException or CryptographicException;

    // The stream goes on within SetResult.
    private void ContinueRead()
    {
        if (_wanted is not { } wanted)
            return;
        _wanted = null;
        _moreRecords.SetResult(MoveTo(wanted));
    }

    // Null if the read waits for more records.
    private int? TryRead(Memory<byte> buffer)
    {
#pragma warning disable CA2012 // The result is taken once, after the read has completed.
        var read = _read ?? stream.ReadAsync(buffer);
        _read = read.IsCompleted ? null : read;
        return _read is null ? read.Result : null;
#pragma warning restore CA2012
    }

    private int MoveTo(Memory<byte> buffer)
    {
        var count = Math.Min(buffer.Length, _records.Length);
        _records[..count].CopyTo(buffer);
        _records = _records[count..];
        return count;
    }
}

using Quoll.Core;

namespace Quoll.Server;

/// <summary>Counts the memory of one connection or answer until it is disposed, on any thread.</summary>
internal sealed class MemoryReservation(MemoryAccount account, MemoryPart part) : IDisposable
{
    private static readonly Lock Gate = new();
    private long _bytes;
    private long _native;
    private long _overdraft;
    private int _plain;

    public long Bytes => _bytes;

    /// <summary>Returns false, and adds nothing, if the part has no room.</summary>
    /// <param name="bytes">The memory.</param>
    /// <param name="native">The part of it that is OpenSSL's.</param>
    public bool TryAdd(long bytes, long native = 0)
    {
        lock (Gate)
        {
            var excess = account.ExcessOf(part);
            if (part == MemoryPart.Connections)
                account.Overdraft = Math.Max(Math.Min(account.Overdraft, excess), 0);
            if (bytes > 0 && excess + bytes > 0)
            {
                // The limit can fall far below the use, so only those accepted above it count against the reserve.
                if (part != MemoryPart.Connections || account.Overdraft + bytes > MemoryAccount.ForOperators / 2 * 3)
                    return false;
                account.Overdraft += bytes;
                _overdraft += bytes;
            }

            Add(bytes, native);
            return true;
        }
    }

    /// <summary>Counts memory that is in use already, even if the part has no room.</summary>
    /// <inheritdoc cref="TryAdd"/>
    public void Add(long bytes, long native)
    {
        lock (Gate)
        {
            _bytes += bytes;
            _native += native;
            account.Native += native;
            account.Report(part, account.UseOf(part) + bytes);
        }
    }

    /// <summary>Counts the connection among <see cref="MemoryAccount.PlainConnections"/>.</summary>
    public void CountAsPlain()
    {
        lock (Gate)
            account.PlainConnections += _plain = 1;
    }

    public void Dispose()
    {
        lock (Gate)
        {
            Add(-_bytes, -_native);
            account.Overdraft -= _overdraft;
            account.PlainConnections -= _plain;
            (_overdraft, _plain) = (0, 0);
        }
    }
}

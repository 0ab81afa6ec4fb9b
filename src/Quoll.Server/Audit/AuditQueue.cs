using System.Diagnostics;
using Quoll.Core.Requests;

namespace Quoll.Server.Audit;

/// <summary>An entry that waits to be written to the audit log: a record of the peer, or a line of the host.</summary>
internal readonly record struct AuditEntry(DateTimeOffset Time, AuditRecord? Record, AuditLine? Line)
{
    /// <summary>The estimated size of an entry without what a client can make long.</summary>
    private const int BaseBytes = 256;

    /// <summary>The estimated size in memory, as if no other entry had the same identities.</summary>
    public long Bytes { get; } = BaseBytes + (Record is null ? 0 : LengthOf(Record));

    private static long LengthOf(AuditRecord record)
    {
        var login = record.Login is { } fault ? fault.Scheme.Length + fault.Why.Length + (fault.User?.Length ?? 0) : 0;
        var length = (record.Path?.Length ?? 0) + (record.Acl?.Length ?? 0) + (2L * login);
        foreach (var identity in record.Identities)
            length += 2L * identity.Name.Length;
        return length;
    }
}

/// <summary>The entries that wait for the audit log's thread.</summary>
/// <param name="capacity">The number of bytes that may wait.</param>
/// <param name="waits">If the queue is full, clients must wait; otherwise it drops new entries and counts them.</param>
internal sealed class AuditQueue(long capacity, bool waits)
{
    private const int BytesAtOnce = 64 * 1024;
    private readonly object _gate = new();   // with Monitor, because the log's thread waits for entries
    private readonly Queue<AuditEntry> _entries = new();
    private long _bytes;
    private long _dropped;
    private bool _hasCapacity = true;
    private bool _hasEnded;

    /// <summary>Called on any thread after <see cref="HasCapacity"/> has changed.</summary>
    public Action OnCapacityChanged { get; init; } = () => { };

    /// <summary>False while clients must wait. It becomes true again when the queue is half empty.</summary>
    public bool HasCapacity => Volatile.Read(ref _hasCapacity);

    public int Count
    {
        get
        {
            lock (_gate)
                return _entries.Count;
        }
    }

    /// <summary>Adds what the peer has finished.</summary>
    public void Add(List<AuditRecord> records)
    {
        var now = DateTimeOffset.Now;

        // Requests in progress can't wait any more, nor can transactions of other servers: they get as much space again.
        var max = waits ? capacity * 2 : capacity;
        lock (_gate)
        {
            foreach (var record in records)
                Add(new AuditEntry(now, record, null), max);
        }

        UpdateCapacity();
    }

    /// <summary>Adds a line of the host. Such lines get half of the space, so that refused connections displace no other entries.</summary>
    public void Add(AuditLine line)
    {
        lock (_gate)
            Add(new AuditEntry(DateTimeOffset.Now, null, line), capacity / 2);
    }

    /// <summary>The server stops: nothing waits for further entries.</summary>
    public void End()
    {
        lock (_gate)
        {
            _hasEnded = true;
            Monitor.Pulse(_gate);
        }
    }

    /// <summary>Waits for this time, or until the end; true if the end has come.</summary>
    public bool WaitForEnd(TimeSpan longest)
    {
        var start = Stopwatch.GetTimestamp();
        lock (_gate)
        {
            while (!_hasEnded && longest - Stopwatch.GetElapsedTime(start) is var left && left > TimeSpan.Zero)
                Monitor.Wait(_gate, left);
            return _hasEnded;
        }
    }

    /// <summary>
    /// Waits for entries, and moves the oldest ones into an empty list. Their bytes count until <see cref="OnWritten"/>. False after the
    /// end, if there are none left.
    /// </summary>
    public bool Take(List<AuditEntry> batch)
    {
        lock (_gate)
        {
            while (_entries.Count == 0 && !_hasEnded)
                Monitor.Wait(_gate);
            for (var bytes = 0L; bytes < BytesAtOnce && _entries.TryDequeue(out var entry); bytes += entry.Bytes)
                batch.Add(entry);
        }

        return batch.Count > 0;
    }

    public void OnWritten(List<AuditEntry> batch)
    {
        lock (_gate)
        {
            foreach (var entry in batch)
                _bytes -= entry.Bytes;
        }

        UpdateCapacity();
    }

    /// <summary>Returns how many entries were dropped since the last call.</summary>
    public long TakeDropped() => Interlocked.Exchange(ref _dropped, 0);

    private void Add(in AuditEntry entry, long max)
    {
        if (_bytes + entry.Bytes > max)
        {
            Interlocked.Increment(ref _dropped);
            return;
        }

        _bytes += entry.Bytes;
        _entries.Enqueue(entry);
        Monitor.Pulse(_gate);
    }

    private void UpdateCapacity()
    {
        if (!waits)
            return;
        lock (_gate)
        {
            var hasRoom = _bytes < (_hasCapacity ? capacity : capacity / 2);
            if (hasRoom == _hasCapacity)
                return;
            Volatile.Write(ref _hasCapacity, hasRoom);
        }

        OnCapacityChanged();
    }
}

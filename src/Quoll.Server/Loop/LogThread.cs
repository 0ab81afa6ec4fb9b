using System.Diagnostics;
using Quoll.Core;
using Quoll.Hosting;
using Quoll.Server.Files;

namespace Quoll.Server.Loop;

/// <summary>
/// Writes transactions on its own thread. One sync covers all transactions that arrived during the previous one, so a slower disk gets
/// larger groups.
/// </summary>
internal sealed class LogThread : IDisposable
{
    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(1);

    /// <summary>The longest time that a stopping server waits for a disk that does not answer.</summary>
    private static readonly TimeSpan LastTimeout = TimeSpan.FromSeconds(5);
    private readonly LogLane _lane;
    private readonly TimeSpan _slowSync;
    private readonly Thread _thread;
    private readonly Lock _gate = new();
    private readonly AutoResetEvent _arrived = new(false);
    private readonly List<DiskCompletion> _done = [];
    private List<DiskEffect> _incoming = [];
    private List<DiskEffect> _working = [];
    private bool _stopping;
    private bool _hasFreeSpace = true;
    private long _checked;
    private long _asked;   // when the current work on the disk began; 0 if there is none

    public LogThread(LogLane lane, TimeSpan slowSync)
    {
        _lane = lane;
        _slowSync = slowSync;
        _thread = new Thread(Run) { Name = "quoll log", IsBackground = true };
    }

    public required Action<Exception> OnFailure { get; init; }

    public required Action<TimeSpan> OnSlowSync { get; init; }

    /// <summary>Receives the completions.</summary>
    public required Action<DiskCompletion> OnCompleted { get; init; }

    /// <summary>Called when the disk becomes full (false), or has free space again.</summary>
    public required Action<bool> OnFreeSpace { get; init; }

    /// <summary>Abandons its snapshot before this thread truncates or reloads the history.</summary>
    public required SnapshotThread Snapshots { get; init; }

    /// <summary>Called with the duration of each sync, on the log's thread.</summary>
    public required Action<TimeSpan> OnSynced { get; init; }

    /// <summary>The time for which the disk has not answered; zero if nothing waits for it.</summary>
    public TimeSpan WaitsFor => Volatile.Read(ref _asked) is not 0 and var asked ? Stopwatch.GetElapsedTime(asked) : TimeSpan.Zero;

    public void Start() => _thread.Start();

    /// <summary>
    /// Queues the effects that are for the log. Their bytes stay valid until the host has reported to the peer that they are synced.
    /// </summary>
    public void Take(List<DiskEffect> effects)
    {
        lock (_gate)
        {
            var any = false;
            foreach (var effect in effects)
            {
                if (!effect.Kind.IsForLog)
                    continue;
                _incoming.Add(effect);
                any = true;
            }

            // A stopping thread needs no wake-up. Effects that arrive after its end are neither written nor confirmed.
            if (any && !_stopping)
                _arrived.Set();
        }
    }

    /// <summary>Writes and syncs all queued effects, and ends the thread.</summary>
    public void Dispose()
    {
        lock (_gate)
        {
            _stopping = true;
        }

        _arrived.Set();
        while (_thread.IsAlive && !_thread.Join(CheckInterval))
        {
            if (WaitsFor < LastTimeout)
                continue;
            OnFailure(new IOException(
                $"the transaction log disk has not responded for {WaitsFor.TotalSeconds:0} s; the pending writes "
                + "are not stored on this server"));
            return;
        }

        _lane.Dispose();
        _arrived.Dispose();
    }

    private void Run()
    {
        try
        {
            CheckFreeSpace();
            while (true)
            {
                var more = TrySwap();
                if (more ? !TryWriteGroup() : _stopping)
                {
                    _lane.End();
                    return;
                }

                if (!more)
                    _arrived.WaitOne(CheckInterval);
                CheckFreeSpace();
                CheckFiles();
            }
        }
#pragma warning disable CA1031 // A log that can't be written ends the server, whatever the reason.
        catch (Exception e)
#pragma warning restore CA1031
        {
            OnFailure(e);
        }
    }

    private bool TrySwap()
    {
        lock (_gate)
        {
            (_incoming, _working) = (_working, _incoming);
        }

        return _working.Count > 0;
    }

    /// <summary>False if the server stops while the disk is full: nothing may be written after an effect that was skipped.</summary>
    private bool TryWriteGroup()
    {
        var all = true;
        foreach (var effect in _working)
            all = all && TryDo(effect);
        _working.Clear();
        Sync();
        return all;
    }

    // The peer may have more changes in progress than the reserved space holds. They wait, and none is confirmed before it is on disk.
    private bool TryDo(in DiskEffect effect)
    {
        if (_lane.SyncsBefore(effect))
            Sync();
        if (effect.Kind.ReplacesMemory)
            Snapshots.WaitUntilAbandoned();
        while (!TryOnDisk(effect))
        {
            Sync();
            Report();
            NotifyCapacity(false);
            if (_stopping)
                return false;
            _arrived.WaitOne(CheckInterval);
        }

        Report();
        return true;
    }

    private bool TryOnDisk(in DiskEffect effect)
    {
        // Reading the history again may take long on a disk that works.
        if (!effect.Kind.ReplacesMemory)
            Volatile.Write(ref _asked, Stopwatch.GetTimestamp());
        var done = _lane.TryDo(effect, _done);
        Volatile.Write(ref _asked, 0);
        return done;
    }

    private void Sync()
    {
        if (!_lane.HasUnsynced)
            return;
        var start = Stopwatch.GetTimestamp();
        Volatile.Write(ref _asked, start);
        _lane.Sync(_done);
        Volatile.Write(ref _asked, 0);
        var took = Stopwatch.GetElapsedTime(start);
        OnSynced(took);
        if (took > _slowSync)
            OnSlowSync(took);
        Report();
    }

    // If no other thread runs the peer, this one may, and so answers the clients.
    private void Report()
    {
        foreach (var completion in _done)
            OnCompleted(completion);
        _done.Clear();
    }

    // A cleanup job may delete the data directory under a running server.
    private void CheckFiles()
    {
        if (Stopwatch.GetElapsedTime(_checked) < CheckInterval)
            return;
        _checked = Stopwatch.GetTimestamp();
        if (!_lane.IsThere)
            throw new FilesDeletedException();
    }

    private void CheckFreeSpace()
    {
        Volatile.Write(ref _asked, Stopwatch.GetTimestamp());
        var hasFreeSpace = _lane.HasFreeSpace;
        Volatile.Write(ref _asked, 0);
        NotifyCapacity(hasFreeSpace);
    }

    private void NotifyCapacity(bool hasFreeSpace)
    {
        if (hasFreeSpace == _hasFreeSpace)
            return;
        _hasFreeSpace = hasFreeSpace;
        OnFreeSpace(hasFreeSpace);
    }
}

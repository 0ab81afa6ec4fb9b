using Quoll.Core;

namespace Quoll.Hosting;

/// <summary>Both lanes of a server's disk, for a host with one thread: effects wait here until the host carries out the next one.</summary>
internal sealed class DiskQueue(ServerFiles files, PeerOptions options, IFileEvents events) : IDisposable
{
    private readonly LogLane _log = new(files, options, events);
    private readonly SnapshotLane _snapshots = new(files, events);
    private readonly Queue<DiskEffect> _forLog = new();
    private readonly Queue<DiskEffect> _forSnapshots = new();
    private int _replacements;   // queued effects that replace memory, which the snapshot lane has yet to carry out
    private int _abandoned;      // those that it has carried out, but the log lane has not

    /// <summary>The effects for the log lane, oldest first.</summary>
    public IReadOnlyCollection<DiskEffect> ForLog => _forLog;

    /// <summary>The effects for the snapshot lane, oldest first.</summary>
    public IReadOnlyCollection<DiskEffect> ForSnapshots => _forSnapshots;

    /// <inheritdoc cref="LogLane.HasFreeSpace"/>
    public bool HasFreeSpace => _log.HasFreeSpace;

    public void Add(in DiskEffect effect)
    {
        if (effect.Kind.ReplacesMemory)
            _replacements++;
        if (effect.Kind.IsForSnapshots)
            _forSnapshots.Enqueue(effect);
        if (effect.Kind.IsForLog)
            _forLog.Enqueue(effect);
    }

    /// <summary>
    /// Carries out the next effect of the log lane. Appended transactions are synced by <see cref="Sync"/>, or before another effect.
    /// </summary>
    /// <returns>False if the disk is full: the effect stays in the queue.</returns>
    public bool TryDoLog(List<DiskCompletion> done)
    {
        var effect = _forLog.Peek();
        while (effect.Kind.ReplacesMemory && _abandoned == 0)
            DoSnapshot(done);
        if (!_log.TryDo(effect, done))
            return false;
        _abandoned -= effect.Kind.ReplacesMemory ? 1 : 0;
        _forLog.Dequeue();
        return true;
    }

    /// <summary>Returns once all appended transactions are on disk.</summary>
    public void Sync(List<DiskCompletion> done) => _log.Sync(done);

    /// <summary>Carries out the next effect of the snapshot lane; false if there is none.</summary>
    public bool DoSnapshot(List<DiskCompletion> done)
    {
        if (!_forSnapshots.TryDequeue(out var effect))
            return false;
        if (_snapshots.Do(effect, isGivenUp: _replacements > 0) is { } completion)
            done.Add(completion);
        if (effect.Kind.ReplacesMemory)
        {
            _replacements--;
            _abandoned++;
        }

        return true;
    }

    /// <inheritdoc cref="SnapshotLane.WriteFirst"/>
    public void WriteFirstSnapshot(QuorumPeer peer) => _snapshots.WriteFirst(peer);

    /// <summary>Closes the log file properly, because the server stops.</summary>
    public void End() => _log.End();

    public void Dispose()
    {
        _log.Dispose();
        _snapshots.Dispose();
    }
}

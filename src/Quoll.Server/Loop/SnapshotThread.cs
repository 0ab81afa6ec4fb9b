using System.Collections.Concurrent;
using System.Diagnostics;
using Quoll.Core;
using Quoll.Hosting;

namespace Quoll.Server.Loop;

/// <summary>Writes snapshots on its own thread, so that the log never waits for them.</summary>
internal sealed class SnapshotThread : IDisposable
{
    private readonly SnapshotLane _lane;
    private readonly BlockingCollection<DiskEffect> _effects = [];
    private readonly Thread _thread;
    private readonly SemaphoreSlim _abandoned = new(0);
    private readonly Lock _gate = new();
    private bool _isStopping;
    private int _replacements;   // queued effects that replace memory
    private long _begun;

    public SnapshotThread(SnapshotLane lane)
    {
        _lane = lane;
        _thread = new Thread(Run) { Name = "quoll snapshot", IsBackground = true };
    }

    /// <summary>Receives the completions.</summary>
    public required Action<DiskCompletion> OnCompleted { get; init; }

    /// <summary>Called with the time that each snapshot took.</summary>
    public Action<TimeSpan> OnWritten { get; init; } = _ => { };

    public void Start() => _thread.Start();

    public void Take(List<DiskEffect> effects)
    {
        foreach (var effect in effects)
        {
            if (effect.Kind.ReplacesMemory)
                Interlocked.Increment(ref _replacements);
            if (effect.Kind.IsForSnapshots)
                Add(effect);
        }
    }

    /// <summary>
    /// For the log's thread, before it carries out an effect that replaces memory: returns once this thread has done its part of the same
    /// effect.
    /// </summary>
    public void WaitUntilAbandoned() => _abandoned.Wait();

    /// <inheritdoc cref="SnapshotLane.WriteFirst"/>
    public void WriteFirst(QuorumPeer peer)
    {
        var begun = Stopwatch.GetTimestamp();
        _lane.WriteFirst(peer);
        OnWritten(Stopwatch.GetElapsedTime(begun));
    }

    public void Dispose()
    {
        lock (_gate)
        {
            _isStopping = true;
        }

        _effects.CompleteAdding();
        if (_thread.IsAlive)
            _thread.Join();
        _lane.Dispose();
        _effects.Dispose();
        _abandoned.Dispose();
    }

    // The peer answers each written slice with the next. A server that stops leaves the snapshot unfinished: the log
    // has all changes, and the next start removes the file.
    private void Add(in DiskEffect effect)
    {
        lock (_gate)
        {
            if (!_isStopping)
                _effects.Add(effect);
        }
    }

    private void Run()
    {
        foreach (var effect in _effects.GetConsumingEnumerable())
        {
            if (effect.Kind == DiskEffectKind.BeginSnapshot)
                _begun = Stopwatch.GetTimestamp();
            if (_lane.Do(effect, isGivenUp: Volatile.Read(ref _replacements) > 0) is { } completion)
            {
                if (completion.Kind == DiskCompletionKind.SnapshotSaved)
                    OnWritten(Stopwatch.GetElapsedTime(_begun));
                OnCompleted(completion);
            }

            if (!effect.Kind.ReplacesMemory)
                continue;
            Interlocked.Decrement(ref _replacements);
            _abandoned.Release();
        }
    }
}

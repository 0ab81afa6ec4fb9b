namespace Quoll.Storage;

/// <summary>
/// Chooses how much of a snapshot to transfer at a time. The log's fsync waits behind one chunk, so chunks should be
/// small. But each chunk costs the disk's latency, so a slow disk needs large ones. Each round measures the latency
/// with small chunks, and scales the others to it.
/// </summary>
internal sealed class ChunkSize
{
    public const int Min = 128 * 1024;
    public const int Max = 4 * 1024 * 1024;

    /// <summary>A chunk has <see cref="Min"/> bytes for each such time in the disk's latency.</summary>
    private static readonly TimeSpan TimePerMin = TimeSpan.FromMilliseconds(0.5);

    private const int Round = 24;

    /// <summary>Several, so that a single delay does not make the chunks large.</summary>
    private const int Probes = 3;

    private int _done;
    private TimeSpan _latency;

    public int Next => _done < Probes ? Min : Min * (int)Math.Clamp(_latency / TimePerMin, 1, Max / Min);

    public void OnTransferred(TimeSpan time)
    {
        if (_done == 0 || time < _latency)
            _latency = time;
        _done = (_done + 1) % Round;
    }
}

namespace Quoll.EmbeddedHost;

/// <summary>Blocks the thread pool and fills the heap, as a careless application does.</summary>
internal sealed class Burden
{
    private const int Objects = 4_000_000;

    private readonly object _gate = new();
    private readonly List<byte[]> _kept = [];
    private int _releases;

    /// <summary>
    /// Blocks threads of the pool in a way that the pool does not notice, as a synchronous driver does.
    /// </summary>
    public void Block(int threads)
    {
        var before = _releases;
        for (var i = 0; i < threads; i++)
            ThreadPool.QueueUserWorkItem(_ => WaitForRelease(before));
    }

    public void Release()
    {
        lock (_gate)
        {
            _releases++;
            Monitor.PulseAll(_gate);
        }
    }

    /// <summary>Keeps about 200 MB of small objects, which make a full collection slow.</summary>
    public void FillHeap() => _kept.AddRange(Enumerable.Range(0, Objects).Select(_ => new byte[16]));

    private void WaitForRelease(int before)
    {
        lock (_gate)
        {
            while (_releases == before)
                Monitor.Wait(_gate);
        }
    }
}

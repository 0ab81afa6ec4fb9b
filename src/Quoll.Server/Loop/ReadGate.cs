using System.Runtime.InteropServices;

namespace Quoll.Server.Loop;

/// <summary>
/// Lets one thread run the peer, or else several threads read at a time. Readers take no lock: each sets a flag of its own, and then looks
/// whether somebody runs the peer.
/// </summary>
internal sealed class ReadGate
{
    private readonly Flag[] _flags = new Flag[Math.Min(Environment.ProcessorCount, 64)];
    private int _isTaken;

    /// <summary>The number of threads that can read at a time.</summary>
    public int Places => _flags.Length;

    /// <summary>Returns a place among the readers, or -1 if somebody runs the peer or all places are taken.</summary>
    public int TryEnter()
    {
        if (Volatile.Read(ref _isTaken) != 0)
            return -1;
        var first = Thread.GetCurrentProcessorId();
        for (var i = 0; i < _flags.Length; i++)
        {
            var place = (first + i) % _flags.Length;
            if (Interlocked.CompareExchange(ref _flags[place].IsSet, 1, 0) != 0)
                continue;

            // The flag was set with a full fence: either this thread sees the other one here, or the other one sees the flag.
            if (Volatile.Read(ref _isTaken) == 0)
                return place;
            Leave(place);
            return -1;
        }

        return -1;
    }

    public void Leave(int place) => Volatile.Write(ref _flags[place].IsSet, 0);

    /// <summary>Lets this thread run the peer, once all readers have left. False if another thread runs it.</summary>
    public bool TryTake()
    {
        if (Interlocked.CompareExchange(ref _isTaken, 1, 0) != 0)
            return false;
        for (var place = 0; place < _flags.Length; place++)
        {
            // Readers stay for some microseconds, unless the system takes their thread off its core.
            var wait = default(SpinWait);
            while (Volatile.Read(ref _flags[place].IsSet) != 0)
                wait.SpinOnce(sleep1Threshold: -1);
        }

        return true;
    }

    /// <summary>Ends the turn, with a full fence: a thread that then finds the inbox empty must see that nobody runs the peer.</summary>
    public void Release() => Interlocked.Exchange(ref _isTaken, 0);

    // Each on a cache line of its own.
    [StructLayout(LayoutKind.Sequential, Size = 128)]
    private struct Flag
    {
        public int IsSet;
    }
}

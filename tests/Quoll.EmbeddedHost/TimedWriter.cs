using System.Diagnostics;
using Quoll.Client;

namespace Quoll.EmbeddedHost;

/// <summary>Writes through the application's client, and times each write on a thread of its own.</summary>
internal sealed class TimedWriter
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(10);
    private readonly Lock _gate = new();
    private long _longest;

    public void Start(ZooKeeperClient client) => new Thread(() => Run(client)) { IsBackground = true }.Start();

    /// <summary>Returns the milliseconds of the longest write since the last call.</summary>
    public long TakeLongest()
    {
        lock (_gate)
            return Interlocked.Exchange(ref _longest, 0);
    }

    private void Run(ZooKeeperClient client)
    {
        while (true)
        {
            var clock = Stopwatch.StartNew();
            client.PutAsync($"/written-{Environment.ProcessId}", "value").AsTask().GetAwaiter().GetResult();
            lock (_gate)
                _longest = Math.Max(_longest, clock.ElapsedMilliseconds);
            Thread.Sleep(Pause);
        }
    }
}

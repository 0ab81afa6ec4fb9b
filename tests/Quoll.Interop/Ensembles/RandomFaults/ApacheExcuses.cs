using System.Collections.Concurrent;
using System.Text.RegularExpressions;
using Quoll.Interop.Servers;

namespace Quoll.Interop.Ensembles.RandomFaults;

/// <summary>Recognises the weaknesses of Apache's servers that the manual documents.</summary>
internal sealed partial class ApacheExcuses(EnsembleRun ensemble)
{
    private readonly ConcurrentDictionary<long, ServerProcess> _leaders = new();
    private readonly List<(Fault Fault, TimeSpan From, TimeSpan To)> _faults = [];
    private int _skips;

    public int Skips => _skips;

    /// <summary>Records a fault, from its start until all servers served again.</summary>
    public void Add(Fault fault, TimeSpan from, TimeSpan to) => _faults.Add((fault, from, to));

    /// <summary>
    /// An abandoned handshake that reaches the leader late moves the session. Apache's server then drops the replies to
    /// its writes, and may answer a later read before it closes the connection.
    /// </summary>
    public bool CoversSkip(ServerProcess server)
    {
        if (server.Kind != ServerKind.Apache)
            return false;
        Interlocked.Increment(ref _skips);
        return true;
    }

    /// <summary>
    /// There is no lease at Apache's servers or under their leadership, so a server that is cut off may answer a
    /// session that the others expire.
    /// </summary>
    public bool Covers(BrokenPromise broken)
    {
        var promise = broken.Promise;
        var lacksLease = ensemble[promise.Server].Kind == ServerKind.Apache
            || _leaders.Keys.Any(epoch => epoch >= promise.Epoch && epoch <= broken.Epoch);
        return lacksLease && _faults
            .Where(each => each.From <= broken.Ended && each.To >= promise.Sent)
            .Any(each => each.Fault.MayCutOff(promise.Server, each.To - each.From));
    }

    /// <summary>Records the epochs in which Apache's servers lead, until <paramref name="stop"/> fires.</summary>
    public Task WatchAsync(CancellationToken stop) => Task.WhenAll(
        ensemble.Servers.Where(server => server.Kind == ServerKind.Apache).Select(server => WatchAsync(server, stop)));

    private async Task WatchAsync(ServerProcess server, CancellationToken stop)
    {
        using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(500));
        while (!stop.IsCancellationRequested && await pace.WaitForNextTickAsync(CancellationToken.None))
        {
            if (Leading().Match(await server.ProbeAsync("srvr")) is { Success: true } leading)
                _leaders[Convert.ToInt64(leading.Groups["zxid"].Value, 16) >> 32] = server;
        }
    }

    [GeneratedRegex(@"Zxid: 0x(?<zxid>[0-9a-f]+)\s+Mode: leader")]
    private static partial Regex Leading();
}

using System.Diagnostics;
using System.Net.Sockets;

namespace Quoll.Server.Config;

/// <summary>Reads the configuration of a starting server, whose host names may not resolve yet after a boot.</summary>
internal static class StartConfiguration
{
    private const int NameServerWaitSeconds = 20;

    /// <param name="source">The sources of the configuration.</param>
    /// <param name="onWaiting">Receives a message when the wait for the name server begins.</param>
    /// <param name="end">Ends that wait.</param>
    public static async Task<ConfigReport> ReadAsync(
        ConfigSource source, Action<string> onWaiting, CancellationToken end)
    {
        var waited = Stopwatch.StartNew();
        for (var attempt = 1; ; attempt++)
        {
            var (report, unresolved) = HostLookups.Record(source.Read);
            var mayResolve = unresolved.ContainsValue(SocketError.TryAgain);
            if (report.Config is not null || !mayResolve || waited.Elapsed.TotalSeconds >= NameServerWaitSeconds)
                return report;
            if (attempt == 1)
            {
                var names = string.Join(", ", unresolved.Keys);
                onWaiting($"the DNS lookup of {names} got no answer; retrying for {NameServerWaitSeconds} seconds");
            }

            await Task.Delay(TimeSpan.FromSeconds(1), end).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (end.IsCancellationRequested)
                return report;
        }
    }
}

using System.Net;
using System.Net.Sockets;
using Quoll.Hosting;

namespace Quoll.Server.Ports;

/// <summary>Resolves the names of other servers, and falls back on the last addresses of each (<see cref="KnownAddresses"/>).</summary>
/// <param name="resolve">Asks the name servers.</param>
internal sealed class NameMemory(Func<string, Task<IPAddress[]>> resolve)
{
    /// <summary>The longest time that a lookup of a known name waits for newer addresses.</summary>
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromMilliseconds(250);
    private readonly Lock _gate = new();
    private readonly KnownAddresses _known = new();
    private readonly Dictionary<string, Task> _asked = [];

    /// <summary>Returns the addresses of a name; none if it was never resolved.</summary>
    public Task<IPAddress[]> FindAsync(string host, CancellationToken stop) => FindAsync(host, WaitTimeout, stop);

    /// <summary>Returns the last addresses of a known name at once. The lookup updates them for later calls.</summary>
    public Task<IPAddress[]> RecallAsync(string host, CancellationToken stop) => FindAsync(host, TimeSpan.Zero, stop);

    private async Task<IPAddress[]> FindAsync(string host, TimeSpan timeout, CancellationToken stop)
    {
        if (IPAddress.TryParse(host, out var address))
            return [address];
        Task? answer;
        bool isKnown;
        lock (_gate)
        {
            // One query for each name at a time: while no name server answers, each query holds a thread.
            if (!_asked.TryGetValue(host, out answer))
                _asked[host] = answer = AskAsync(host);
            isKnown = _known.Of(host).Length > 0;
        }

        await Task.WhenAny(answer, Task.Delay(isKnown ? timeout : Timeout.InfiniteTimeSpan, stop));
        lock (_gate)
            return _known.Of(host);
    }

    private async Task AskAsync(string host)
    {
        await Task.Yield();
        IPAddress[]? found = null;
        try
        {
            found = await resolve(host);
        }
        catch (SocketException)
        {
            // No name server knows the name, or none answers.
        }
        finally
        {
            OnAnswer(host, found);
        }
    }

    private void OnAnswer(string host, IPAddress[]? found)
    {
        lock (_gate)
        {
            _known.OnAnswer(host, found);
            _asked.Remove(host);
        }
    }
}

using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using Quoll.Protocol;

namespace Quoll.Tools.StatusClient;

/// <summary>
/// Connects a tool to servers, so that each server sees the same source address every time. That address is the tool's
/// <c>ip</c> identity, and a pass is valid only from its session's address. So the addresses of a name are tried in
/// the resolver's order, and the one that has answered is used until it fails or no longer belongs to the name.
/// </summary>
internal sealed class OrderedDialer
{
    /// <summary>TCP repeats a lost SYN after one second, and that loss must not change the identity.</summary>
    public static readonly TimeSpan HeadStart = TimeSpan.FromMilliseconds(1250);

    private readonly ConcurrentDictionary<(string Host, int Port), IPAddress> _answered = new();

    public Func<string, CancellationToken, Task<IPAddress[]>> Resolve { get; init; } = NameMemory.Shared.RequireAsync;

    /// <exception cref="SocketException">The name does not resolve, or all its addresses have failed.</exception>
    public async ValueTask<Stream> ConnectAsync(string host, int port, CancellationToken stop) =>
        await ConnectToAsync(await Resolve(host, stop), host, port, stop);

    /// <summary>The same, with the addresses that <see cref="Resolve"/> has returned.</summary>
    public async ValueTask<Stream> ConnectToAsync(IPAddress[] addresses, string host, int port, CancellationToken stop)
    {
        if (_answered.TryGetValue((host, port), out var kept) && addresses.Contains(kept))
        {
            try
            {
                return await OpenAsync(host, port, [kept], stop);
            }
            catch (SocketException) when (addresses.Any(other => !other.Equals(kept)))
            {
                addresses = Array.FindAll(addresses, other => !other.Equals(kept));
            }
        }

        return await OpenAsync(host, port, addresses, stop);
    }

    private async Task<Stream> OpenAsync(string host, int port, IPAddress[] addresses, CancellationToken stop)
    {
        try
        {
            var (stream, address) = await AddressRace.OpenAsync(addresses, port, HeadStart, stop);
            _answered[(host, port)] = address;
            return stream;
        }
        catch (Exception e) when (e is SocketException or OperationCanceledException)
        {
            _answered.TryRemove((host, port), out _);
            throw;
        }
    }
}

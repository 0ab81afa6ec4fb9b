using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;

namespace Quoll.Server.Ports;

/// <summary>Connects to other servers. It resolves names for each attempt, and uses the first address that answers.</summary>
internal sealed class Dialer(TimeSpan timeout, bool keepAlive) : IDisposable
{
    private readonly SocketBufferPool _buffers = new();

    public NameMemory Names { get; } = new(Dns.GetHostAddressesAsync);

    /// <summary>The connection, or why there is none.</summary>
    public async Task<(ConnectionContext? Connection, string Why)> ConnectAsync(IEnumerable<(string Host, int Port)> addresses)
    {
        using var waitTimeout = new CancellationTokenSource(timeout);
        var attempts = addresses.Select(address => TryAsync(address.Host, address.Port, waitTimeout.Token)).ToList();
        DialedConnection? first = null;
        var whys = new List<string>();
        await foreach (var done in Task.WhenEach(attempts))
        {
            var (connection, why) = await done;
            if (connection is null)
            {
                whys.Add(why);
            }
            else if (first is null)
            {
                first = connection;
                await waitTimeout.CancelAsync();
            }
            else
            {
                await connection.DisposeAsync();
            }
        }

        return first is null
            ? (null, string.Join("; ", whys.DefaultIfEmpty("its address is unknown")))
            : (first, "");
    }

    /// <summary>True if all these names can be resolved, now or from memory.</summary>
    public async Task<bool> KnowsAsync(IEnumerable<(string Host, int Port)> addresses)
    {
        using var waitTimeout = new CancellationTokenSource(timeout);
        var found = await Task.WhenAll(addresses.Select(address => Names.FindAsync(address.Host, waitTimeout.Token)));
        return Array.TrueForAll(found, known => known.Length > 0);
    }

    public void Dispose() => _buffers.Dispose();

    private async Task<(DialedConnection? Connection, string Why)> TryAsync(
        string host, int port, CancellationToken waitTimeout)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            if (keepAlive)
                socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
            var found = await Names.FindAsync(host, waitTimeout);
            if (found.Length > 0)
            {
                await socket.ConnectAsync(found, port, waitTimeout);

                // This throws, too, if the other server has reset the connection meanwhile.
                return (new DialedConnection(socket, _buffers), "");
            }

            socket.Dispose();
            return (null, $"the name {host} can't be resolved");
        }
        catch (Exception e) when (e is SocketException or OperationCanceledException)
        {
            socket.Dispose();
            return (null, e is SocketException ? $"{host}:{port}: {e.Message}" : $"{host}:{port} did not answer in time");
        }
    }
}

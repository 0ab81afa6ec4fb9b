using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;

namespace Quoll.Server.Ports;

/// <summary>Connects to other servers. It resolves names for each attempt, and uses the first address that answers.</summary>
internal sealed class Dialer(TimeSpan timeout, bool keepAlive) : IDisposable
{
    /// <summary>The time after which names are tried although the preferred address may still answer.</summary>
    private static readonly TimeSpan HeadStart = TimeSpan.FromMilliseconds(100);

    private readonly SocketBufferPool _buffers = new();

    public NameMemory Names { get; } = new(Dns.GetHostAddressesAsync);

    /// <summary>The connection, or why there is none.</summary>
    public async Task<(ConnectionContext? Connection, string Why)> ConnectAsync(
        IReadOnlyList<(string Host, int Port)> addresses, DialHints hints)
    {
        using var waitTimeout = CancellationTokenSource.CreateLinkedTokenSource(hints.Outdated);
        waitTimeout.CancelAfter(timeout);
        var attempts = new List<Task<(DialedConnection? Connection, string Why)>>();
        if (hints.Preferred is { } preferred && addresses is [var listed, ..])
        {
            var attempt = TryAsync($"{preferred}", listed.Port, [], waitTimeout.Token);
            await Task.WhenAny(attempt, Task.Delay(HeadStart, waitTimeout.Token));
            if (attempt.IsCompleted && await attempt is ({ } reached, _))
                return (reached, "");
            attempts.Add(attempt);
        }

        attempts.AddRange(addresses.Select(each => TryAsync(each.Host, each.Port, hints.Taken, waitTimeout.Token)));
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
        string host, int port, IReadOnlyList<IPAddress> taken, CancellationToken waitTimeout)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            if (keepAlive)
                socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
            var found = await Names.FindAsync(host, waitTimeout);
            if (found.Except(taken).ToArray() is { Length: > 0 } free)
            {
                await socket.ConnectAsync(free, port, waitTimeout);

                // This throws, too, if the other server has reset the connection meanwhile.
                return (new DialedConnection(socket, _buffers), "");
            }

            socket.Dispose();
            return found is [var stale, ..]
                ? (null, $"the name {host} resolves to {stale}, which another member has now")
                : (null, $"the name {host} can't be resolved");
        }
        catch (Exception e) when (e is SocketException or OperationCanceledException)
        {
            socket.Dispose();
            return (null, e is SocketException ? $"{host}:{port}: {e.Message}" : $"{host}:{port} did not answer in time");
        }
    }
}

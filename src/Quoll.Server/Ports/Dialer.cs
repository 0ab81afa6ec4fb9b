using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Quoll.Protocol;

namespace Quoll.Server.Ports;

/// <summary>Connects to other servers. It resolves names for each attempt, and uses the first address that answers.</summary>
internal sealed class Dialer(TimeSpan timeout, bool keepAlive, Func<Socket, SocketConnection> wrap)
{
    /// <summary>The time after which names are tried although the preferred address may still answer.</summary>
    private static readonly TimeSpan HeadStart = TimeSpan.FromMilliseconds(100);

    public NameMemory Names { get; init; } = NameMemory.Shared;

    /// <summary>The connection, or why there is none.</summary>
    public async Task<(ConnectionContext? Connection, string Why)> ConnectAsync(
        IReadOnlyList<(string Host, int Port)> addresses, DialHints hints)
    {
        using var waitTimeout = CancellationTokenSource.CreateLinkedTokenSource(hints.Outdated);
        waitTimeout.CancelAfter(timeout);
        var attempts = new List<Task<(SocketConnection? Connection, string Why)>>();
        if (hints.Preferred is { } preferred && addresses is [var listed, ..])
        {
            var attempt = TryAsync($"{preferred}", listed.Port, [], waitTimeout.Token);
            await Task.WhenAny(attempt, Task.Delay(HeadStart, waitTimeout.Token));
            if (attempt.IsCompleted && await attempt is ({ } reached, _))
                return (reached, "");
            attempts.Add(attempt);
        }

        attempts.AddRange(addresses.Select(each => TryAsync(each.Host, each.Port, hints.Taken, waitTimeout.Token)));
        SocketConnection? first = null;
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

    private async Task<(SocketConnection? Connection, string Why)> TryAsync(
        string host, int port, IReadOnlyList<IPAddress> taken, CancellationToken waitTimeout)
    {
        var found = await Names.FindAsync(host, waitTimeout);
        IPAddress[] usable = [.. found.Except(taken)];
        if (usable.Length == 0)
        {
            return (null, found is [var stale, ..]
                ? $"the name {host} resolves to {stale}, which is now the address of another member"
                : waitTimeout.IsCancellationRequested ? NameMemory.Unfinished(host)
                : $"the name {host} can't be resolved");
        }

        try
        {
            var (connection, _) = await AddressRace.RunAsync(
                usable, AddressRace.Delay, (address, lost) => OpenAsync(address, port, lost), waitTimeout);
            return (connection, "");
        }
        catch (OperationCanceledException)
        {
            return (null, $"{host}:{port} did not answer in time");
        }
        catch (Exception e) when (AddressRace.IsFailure(e))
        {
            return (null, $"{host}:{port}: {e.Message}");
        }
    }

    private async Task<SocketConnection> OpenAsync(IPAddress address, int port, CancellationToken stop)
    {
        var connection = wrap(new Socket(SocketType.Stream, ProtocolType.Tcp));
        try
        {
            if (keepAlive)
                connection.KeepAlive();
            await connection.ConnectAsync(new IPEndPoint(address, port), stop);
            return connection;
        }
        catch
        {
            await connection.DisposeAsync();
            throw;
        }
    }
}

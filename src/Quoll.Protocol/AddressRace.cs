using System.Net;
using System.Net.Sockets;

namespace Quoll.Protocol;

/// <summary>
/// Connects to a name that may have several addresses, for the server, the client and the tools. A silent address must
/// not hide the others, so the next one starts when an attempt has failed, or has had no answer for a while. Earlier
/// attempts go on, because a link may just be slow. The first connection wins.
/// </summary>
/// <remarks>
/// Only the TCP connect takes part, and the losers are closed without a byte. On the election port, a second initial
/// message could replace the good connection.
/// </remarks>
internal static class AddressRace
{
    /// <summary>How long an address may be silent before the next one starts.</summary>
    public static readonly TimeSpan Delay = TimeSpan.FromMilliseconds(250);

    /// <summary>Returns a stream to one of the addresses, and that address.</summary>
    /// <exception cref="SocketException">All addresses have failed, or there is none.</exception>
    public static Task<(NetworkStream Connection, IPAddress Address)> OpenAsync(
        IReadOnlyList<IPAddress> addresses, int port, TimeSpan headStart, CancellationToken stop) =>
        RunAsync(addresses, headStart, (address, lost) => OpenStreamAsync(address, port, lost), stop);

    /// <summary>Returns the first connection and its address. If all attempts fail, it throws the last error.</summary>
    /// <param name="addresses">The addresses, in the order in which their attempts start.</param>
    /// <param name="headStart">Replaces <see cref="Delay"/> for the first address that is silent.</param>
    /// <param name="connect">Connects to one address. It closes its socket if it fails or is cancelled.</param>
    /// <param name="stop">Ends all attempts.</param>
    public static async Task<(T Connection, IPAddress Address)> RunAsync<T>(
        IReadOnlyList<IPAddress> addresses, TimeSpan headStart, Func<IPAddress, CancellationToken, Task<T>> connect,
        CancellationToken stop)
        where T : IAsyncDisposable
    {
        if (addresses.Count == 0)
            throw new SocketException((int)SocketError.HostNotFound);
        using var over = CancellationTokenSource.CreateLinkedTokenSource(stop);
        var waiting = new Queue<IPAddress>(addresses);
        var running = new List<(Task<T> Attempt, IPAddress Address)>();
        var delay = headStart;
        try
        {
            while (true)
            {
                stop.ThrowIfCancellationRequested();
                if (waiting.TryDequeue(out var next))
                    running.Add((connect(next, over.Token), next));
                var silence = Task.Delay(waiting.Count > 0 ? delay : Timeout.InfiniteTimeSpan, over.Token);
                await Task.WhenAny(running.Select(each => (Task)each.Attempt).Append(silence)).ConfigureAwait(false);
                var ended = running.FindIndex(each => each.Attempt.IsCompleted);
                if (ended < 0)
                {
                    delay = Delay;
                    continue;
                }

                var (attempt, address) = running[ended];
                running.RemoveAt(ended);
                try
                {
                    return (await attempt.ConfigureAwait(false), address);
                }
                catch (Exception e) when (IsFailure(e) && running.Count + waiting.Count > 0)
                {
                    // Another address may still work.
                }
            }
        }
        finally
        {
            await CloseAsync(running.ConvertAll(each => each.Attempt), over).ConfigureAwait(false);
        }
    }

    /// <summary>Returns a new socket of the address's family, and the end point to which it can connect.</summary>
    public static (Socket Socket, IPEndPoint Remote) SocketFor(IPAddress address, int port)
    {
        var remote = new IPEndPoint(address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address, port);
        return (new Socket(remote.AddressFamily, SocketType.Stream, ProtocolType.Tcp), remote);
    }

    /// <summary>True if an attempt can end with this exception because of the network or the system.</summary>
    public static bool IsFailure(Exception e) => e is SocketException or IOException or NotSupportedException;

    private static async Task CloseAsync<T>(List<Task<T>> losers, CancellationTokenSource over)
        where T : IAsyncDisposable
    {
        await over.CancelAsync().ConfigureAwait(false);
        foreach (var loser in losers)
        {
            await ((Task)loser).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (loser.IsCompletedSuccessfully)
                await (await loser.ConfigureAwait(false)).DisposeAsync().ConfigureAwait(false);
        }
    }

    private static async Task<NetworkStream> OpenStreamAsync(IPAddress address, int port, CancellationToken stop)
    {
        var (socket, remote) = SocketFor(address, port);
        try
        {
            socket.NoDelay = true;
            await socket.ConnectAsync(remote, stop).ConfigureAwait(false);

            // A cancellation may have closed the socket just as it connected.
            stop.ThrowIfCancellationRequested();
            return new NetworkStream(socket, ownsSocket: true);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }
}

using System.Net;
using System.Net.Sockets;

namespace Quoll.Interop.Servers;

/// <summary>
/// Hands out ports. The port of a stopped server looks free to other processes that run tests. So each process takes its ports from blocks
/// of its own, and listens on the first port of each to keep the others away.
/// </summary>
internal static class LoopbackPorts
{
    // Below the system's range for outgoing connections. Otherwise a client that connects to the port of a stopped server could get this
    // port as its own, connect to itself, and keep the server from starting again.
    private const int First = 20_000;
    private const int Blocks = 120;
    private const int BlockSize = 100;

    private static readonly List<TcpListener> Claims = [];
    private static readonly Queue<int> Unused = [];

    public static int Free()
    {
        lock (Unused)
        {
            while (true)
            {
                if (Unused.Count == 0)
                    ClaimBlock();
                var port = Unused.Dequeue();
                using var probe = TryListen(port);
                if (probe is not null)
                    return port;
            }
        }
    }

    private static void ClaimBlock()
    {
        for (var first = First; first < First + (Blocks * BlockSize); first += BlockSize)
        {
            if (TryListen(first) is not { } claim)
                continue;
            Claims.Add(claim);
            foreach (var port in Enumerable.Range(first + 1, BlockSize - 1))
                Unused.Enqueue(port);
            return;
        }

        throw new InvalidOperationException("no free port on loopback");
    }

    private static TcpListener? TryListen(int port)
    {
        var listener = new TcpListener(IPAddress.Loopback, port);
        try
        {
            listener.Start();
            return listener;
        }
        catch (SocketException)
        {
            listener.Dispose();
            return null;
        }
    }
}

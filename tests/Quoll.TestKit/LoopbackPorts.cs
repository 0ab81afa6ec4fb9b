using System.Globalization;
using System.Net;
using System.Net.Sockets;

namespace Quoll.TestKit;

/// <summary>
/// Hands out ports. The port of a stopped server looks free to other processes that run tests. So each process takes its ports from blocks
/// of its own, and listens on the first port of each to keep the others away.
/// </summary>
internal static class LoopbackPorts
{
    private const int First = 20_000;
    private const int BlockSize = 100;
    private const string OutgoingRange = "/proc/sys/net/ipv4/ip_local_port_range";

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
                if (IsFree(port))
                    return port;
            }
        }
    }

    private static void ClaimBlock()
    {
        foreach (var first in Blocks())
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

    // Blocks in the system's range for outgoing connections come last. Any connection can get such a port as its own,
    // and keep a server from starting.
    private static IEnumerable<int> Blocks()
    {
        var range = File.ReadAllText(OutgoingRange).Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries);
        var low = int.Parse(range[0], CultureInfo.InvariantCulture);
        var high = int.Parse(range[1], CultureInfo.InvariantCulture);
        return Enumerable.Range(0, (IPEndPoint.MaxPort - First) / BlockSize)
            .Select(block => First + (block * BlockSize))
            .OrderBy(first => first + BlockSize > low && first <= high);
    }

    // The probe binds but does not listen. A child process that another thread is just starting holds a copy of each
    // socket for a moment, and the copy of a listener would block the port. The probe covers all addresses, because
    // some servers use other ones than 127.0.0.1.
    private static bool IsFree(int port)
    {
        using var probe = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            probe.Bind(new IPEndPoint(IPAddress.Any, port));
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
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

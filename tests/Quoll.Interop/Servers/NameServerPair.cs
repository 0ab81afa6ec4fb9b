using System.Diagnostics;
using System.Net;
using System.Net.Sockets;

namespace Quoll.Interop.Servers;

/// <summary>
/// Two name servers on the loopback, for programs that use the system's resolver with its default options. Each name
/// has the address 127.0.0.1. A name server that is down drops its packets, as a machine that is switched off does.
/// </summary>
internal sealed class NameServerPair : IDisposable
{
    private const string WithOwnFiles =
        """mount --bind "$0/resolv" /etc/resolv.conf && mount --bind "$0/nsswitch" /etc/nsswitch.conf && exec "$@" """;

    private readonly TempDirectory _files = new();
    private readonly UdpClient[] _servers;
    private volatile int _down;

    public NameServerPair()
    {
        Prerequisites.RequireNamespaces();

        // No other test uses these addresses.
        var network = $"127.53.{Random.Shared.Next(256)}.{2 * Random.Shared.Next(1, 127)}";
        var first = IPAddress.Parse(network).GetAddressBytes();
        IPAddress[] addresses = [new(first), new([.. first[..3], (byte)(first[3] + 1)])];
        _servers = Array.ConvertAll(addresses, address => new UdpClient(new IPEndPoint(address, 53)));
        File.WriteAllLines(_files.File("resolv"), [.. addresses.Select(each => $"nameserver {each}"), "search ."]);
        File.WriteAllText(_files.File("nsswitch"), "hosts: files dns\n");
        foreach (var index in Enumerable.Range(0, _servers.Length))
            _ = ServeAsync(index);
    }

    /// <summary>The number of name servers that are down, beginning with the first.</summary>
    public int Down { get => _down; set => _down = value; }

    public ProcessStartInfo Quoll(params string[] arguments) => new(
        "unshare",
        ["--mount", "sh", "-c", WithOwnFiles, Path.GetDirectoryName(_files.File("resolv"))!, ServerCommand.QuollProgram,
            .. arguments]);

    public void Dispose()
    {
        Array.ForEach(_servers, server => server.Dispose());
        _files.Dispose();
    }

    // A query is a header of 12 bytes, a name that ends with a zero, a type and a class.
    private static byte[] AnswerTo(byte[] query)
    {
        var end = Array.IndexOf(query, (byte)0, 12) + 5;
        byte[] record = query[end - 3] == 1 ? [0xc0, 12, 0, 1, 0, 1, 0, 0, 0, 0, 0, 4, 127, 0, 0, 1] : [];
        var answers = (byte)(record.Length / 16);
        return [.. query[..2], 0x81, 0x80, 0, 1, 0, answers, 0, 0, 0, 0, .. query[12..end], .. record];
    }

    private async Task ServeAsync(int index)
    {
        try
        {
            while (await _servers[index].ReceiveAsync() is var query)
            {
                if (index >= _down)
                    await _servers[index].SendAsync(AnswerTo(query.Buffer), query.RemoteEndPoint);
            }
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            // The test has ended.
        }
    }
}

using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;

namespace Quoll.Tests.Protocol;

/// <summary>
/// The addresses of a name, on the loopback and with one port. Each is "open", "closed" or "silent". Linux drops the
/// SYNs for a listener whose backlog is full, as a firewall does.
/// </summary>
internal sealed class LoopbackName : IDisposable
{
    private readonly List<Socket> _listeners = [];
    private readonly List<Socket> _fillers = [];

    public LoopbackName(string kinds)
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "it needs Linux's loopback addresses and backlog");
        var each = kinds.Split(' ');

        // No other test uses these addresses, so the port of the first is free on all.
        var (high, low) = ((byte)Random.Shared.Next(100, 250), (byte)Random.Shared.Next(256));
        Addresses = [.. each.Select((_, index) => new IPAddress([127, high, low, (byte)(index + 1)]))];
        foreach (var (index, kind) in each.Index())
        {
            var listener = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
            _listeners.Add(listener);
            listener.Bind(new IPEndPoint(Addresses[index], Port));
            Port = ((IPEndPoint)listener.LocalEndPoint!).Port;
            if (kind != "closed")
                listener.Listen(kind == "open" ? 16 : 0);
            if (kind == "silent")
                Fill(listener);
        }
    }

    public IPAddress[] Addresses { get; }

    public int Port { get; }

    public bool HasCaller(int index) => _listeners[index].Poll(0, SelectMode.SelectRead);

    /// <summary>True while a SYN to this address has no answer.</summary>
    public bool IsCalled(int index) => IPGlobalProperties.GetIPGlobalProperties().GetActiveTcpConnections()
        .Any(each => each.State == TcpState.SynSent
            && each.RemoteEndPoint.Equals(new IPEndPoint(Addresses[index], Port)));

    public Task<Socket> AcceptAsync(int index) => _listeners[index].AcceptAsync();

    /// <summary>Makes a silent address answer the next SYN, and all after it.</summary>
    public void Open(int index)
    {
        _listeners[index].Listen(16);
        _listeners[index].Accept().Dispose();
    }

    /// <summary>Makes an open address silent. A connection must be waiting there.</summary>
    public void Silence(int index)
    {
        _listeners[index].Poll(-1, SelectMode.SelectRead);
        _listeners[index].Listen(0);
    }

    public void Close(int index) => _listeners[index].Dispose();

    public void Dispose()
    {
        foreach (var socket in _fillers.Concat(_listeners))
            socket.Dispose();
    }

    private void Fill(Socket listener)
    {
        var filler = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        _fillers.Add(filler);
        filler.Connect(listener.LocalEndPoint!);
        listener.Poll(-1, SelectMode.SelectRead);
    }
}

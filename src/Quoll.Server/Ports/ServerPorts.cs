using System.Net;
using System.Net.Sockets;

namespace Quoll.Server.Ports;

/// <summary>A server's ports. They can change while it runs, and the connections through an old port stay.</summary>
/// <param name="backlog">The length of each port's queue of connections.</param>
/// <param name="onAccepted">Takes over a connection, without waiting.</param>
/// <param name="onFault">Receives the reason why a port has failed to accept one. The port then tries again.</param>
internal sealed class ServerPorts(int backlog, Action<Port, Socket> onAccepted, Action<Port, string> onFault)
    : IDisposable
{
    /// <summary>The pause after an error that another attempt would meet again, such as a lack of memory.</summary>
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(10);

    private readonly List<(Port Port, Socket Listener)> _open = [];

    /// <summary>The limit that receive buffers must fit into; null lets them grow.</summary>
    public long? MemoryLimit { get; init; }

    /// <summary>The address and number at which an open port listens.</summary>
    public IPEndPoint EndPointOf(Port port) =>
        (IPEndPoint)_open.Find(open => open.Port == port).Listener.LocalEndPoint!;

    /// <summary>Opens the ports that are new, and then closes those that are no longer wanted.</summary>
    /// <exception cref="SocketException">A port can't be opened. All old ones then stay open.</exception>
    public void Change(IReadOnlyList<Port> wanted)
    {
        var old = _open.ConvertAll(open => open.Port);
        var (gone, added) = (old.Except(wanted).ToList(), wanted.Except(old).ToList());

        // One port at one address and at every address exclude each other.
        var inTheWay = gone.FindAll(port => added.Exists(other => other.Number == port.Number));
        Close(inTheWay);
        try
        {
            added.ForEach(Open);
        }
        catch (SocketException)
        {
            Close(added);
            inTheWay.ForEach(Open);
            throw;
        }

        Close(gone);
    }

    public void Dispose() => Change([]);

    private void Open(Port port)
    {
        var listener = port.Bind(backlog, MemoryLimit);
        _open.Add((port, listener));
        _ = Task.Run(() => AcceptAllAsync(port, listener));
    }

    private void Close(List<Port> ports)
    {
        foreach (var open in _open.FindAll(open => ports.Contains(open.Port)))
        {
            open.Listener.Dispose();
            _open.Remove(open);
        }
    }

    private async Task AcceptAllAsync(Port port, Socket listener)
    {
        for (Exception? fault = null; ;)
        {
            Socket? accepted = null;
            try
            {
                // Here and not in the handler below, because logging may itself fail for lack of memory.
                if (fault is not null)
                    await PauseAsync(port, listener, fault);
                fault = null;
                accepted = await listener.AcceptAsync(CancellationToken.None);
                onAccepted(port, accepted);
            }
            catch (ObjectDisposedException)
            {
                return;
            }
            catch (SocketException e)
                when (e.SocketErrorCode is SocketError.ConnectionReset or SocketError.ConnectionAborted)
            {
                // The client has left before it was accepted.
            }
            catch (Exception e) when (e is SocketException or OutOfMemoryException)
            {
                accepted?.Dispose();
                fault = e;
            }
        }
    }

    private async Task PauseAsync(Port port, Socket listener, Exception fault)
    {
        await Task.Delay(Pause);

        // Closing a port makes its waiting accept fail, too.
        if (!listener.SafeHandle.IsClosed)
            onFault(port, fault is OutOfMemoryException ? "the server is out of memory" : fault.Message);
    }
}

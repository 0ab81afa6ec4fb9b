using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.Logging;

namespace Quoll.Server.Ports;

/// <summary>The ports of a server. They can change while it runs, and the connections that were made through an old port stay.</summary>
internal sealed class ServerPorts(
    Func<PortKind, ConnectionDelegate> serverOf, IConnectionListenerFactory sockets, ILoggerFactory loggers)
    : IDisposable
{
    private readonly List<OpenPorts> _all = [];
    private readonly List<(Port Port, OpenPorts In, int Index)> _open = [];

    /// <summary>Opens the first ports.</summary>
    /// <exception cref="IOException">A port can't be opened.</exception>
    public async Task OpenAsync(IReadOnlyList<Port> ports)
    {
        if (ports.Count == 0)
            return;
        var opened = await OpenPorts.OpenAsync(ports, serverOf, sockets, loggers);
        _all.Add(opened);
        _open.AddRange(ports.Select((port, index) => (port, opened, index)));
    }

    /// <summary>The address and number at which an open port listens.</summary>
    public IPEndPoint EndPointOf(Port port)
    {
        var (_, opened, index) = _open.Find(open => open.Port == port);
        return opened[index];
    }

    /// <summary>
    /// Opens the ports that are new, and then closes those that are no longer wanted. If a port can't be opened, all old ones stay open.
    /// </summary>
    /// <exception cref="IOException">A port can't be opened.</exception>
    public async Task ChangeAsync(IReadOnlyList<Port> wanted)
    {
        var gone = _open.FindAll(open => !wanted.Contains(open.Port));
        Port[] added = [.. wanted.Where(port => !_open.Exists(open => open.Port == port))];

        // One port at one address and at every address exclude each other.
        var inTheWay = gone.FindAll(open => Array.Exists(added, port => port.Number == open.Port.Number));
        await CloseAsync(inTheWay);
        try
        {
            await OpenAsync(added);
        }
        catch (Exception e) when (e is IOException or SocketException)
        {
            await OpenAsync([.. inTheWay.Select(open => open.Port)]);
            throw;
        }

        await CloseAsync(gone.Except(inTheWay));
    }

    /// <summary>Closes all ports, and all connections that do not end at once.</summary>
    public Task CloseAsync() => Task.WhenAll(_all.Select(opened => opened.CloseAsync()));

    public void Dispose() => _all.ForEach(opened => opened.Dispose());

    private async Task CloseAsync(IEnumerable<(Port Port, OpenPorts In, int Index)> ports)
    {
        foreach (var port in ports.ToList())
        {
            await port.In.UnbindAsync(port.Index);
            _open.Remove(port);
        }
    }
}

using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Quoll.Server.Ports;

/// <summary>The ports of a server. They can change while it runs, and the connections that were made through an old port stay.</summary>
internal sealed class ServerPorts(
    Func<PortKind, ConnectionDelegate> serverOf, IConnectionListenerFactory sockets, ILoggerFactory loggers)
    : IDisposable
{
    private static readonly TimeSpan StopTimeout = TimeSpan.FromMilliseconds(500);
    private readonly List<KestrelServer> _all = [];
    private readonly List<(Port Port, IConnectionListener Listener)> _open = [];

    /// <summary>Opens the first ports.</summary>
    /// <exception cref="IOException">A port can't be opened.</exception>
    public async Task OpenAsync(IReadOnlyList<Port> ports)
    {
        if (ports.Count == 0)
            return;

        // Kestrel runs without its usual host: the server handles signals and its lifetime itself.
        var listeners = new Listeners(sockets);
        var kestrel = new KestrelServer(Options.Create(OptionsFor(ports)), listeners, loggers);
        try
        {
            await kestrel.StartAsync(new NoHttp(), CancellationToken.None);
        }
        catch
        {
            kestrel.Dispose();
            throw;
        }

        _all.Add(kestrel);
        _open.AddRange(ports.Zip(listeners.All));
    }

    /// <summary>The address and number at which an open port listens.</summary>
    public IPEndPoint EndPointOf(Port port) => (IPEndPoint)_open.Find(open => open.Port == port).Listener.EndPoint;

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
    public async Task CloseAsync()
    {
        using var timeout = new CancellationTokenSource(StopTimeout);
        await Task.WhenAll(_all.Select(kestrel => kestrel.StopAsync(timeout.Token)));
    }

    public void Dispose() => _all.ForEach(kestrel => kestrel.Dispose());

    private async Task CloseAsync(IEnumerable<(Port Port, IConnectionListener Listener)> ports)
    {
        foreach (var port in ports.ToList())
        {
            await port.Listener.UnbindAsync();
            _open.Remove(port);
        }
    }

    private KestrelServerOptions OptionsFor(IEnumerable<Port> ports)
    {
        var kestrel = new KestrelServerOptions();
        foreach (var port in ports)
        {
            if (port.Address is null)
                kestrel.ListenAnyIP(port.Number, Serve);
            else
                kestrel.Listen(port.Address, port.Number, Serve);

            void Serve(ListenOptions listen) => listen.Run(serverOf(port.Kind).Invoke);
        }

        return kestrel;
    }

    /// <summary>Keeps the listeners, since Kestrel closes a port only together with its connections.</summary>
    private sealed class Listeners(IConnectionListenerFactory inner) : IConnectionListenerFactory
    {
        public List<IConnectionListener> All { get; } = [];

        public async ValueTask<IConnectionListener> BindAsync(EndPoint endpoint, CancellationToken cancellationToken = default)
        {
            var listener = await inner.BindAsync(endpoint, cancellationToken);
            All.Add(listener);
            return listener;
        }
    }

    /// <summary>Kestrel requires an HTTP application; no connection reaches this one.</summary>
    private sealed class NoHttp : IHttpApplication<object>
    {
        public object CreateContext(IFeatureCollection contextFeatures) => throw new UnreachableException();

        public Task ProcessRequestAsync(object context) => throw new UnreachableException();

        public void DisposeContext(object context, Exception? exception)
        {
        }
    }
}

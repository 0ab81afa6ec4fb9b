using System.Diagnostics;
using System.Net;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Quoll.Server.Ports;

/// <summary>The open ports of a server.</summary>
internal sealed class OpenPorts : IDisposable
{
    private static readonly TimeSpan StopTimeout = TimeSpan.FromMilliseconds(500);
    private readonly KestrelServer _kestrel;
    private readonly Listeners _listeners;

    private OpenPorts(KestrelServer kestrel, Listeners listeners) => (_kestrel, _listeners) = (kestrel, listeners);

    /// <summary>The address and number at which a port listens.</summary>
    /// <param name="index">The port's place in the list that was opened.</param>
    public IPEndPoint this[int index]
    {
        get
        {
            var bound = new Uri(_kestrel.Features.Get<IServerAddressesFeature>()!.Addresses.ElementAt(index));
            return new IPEndPoint(IPAddress.TryParse(bound.Host.Trim('[', ']'), out var ip) ? ip : IPAddress.Any, bound.Port);
        }
    }

    /// <summary>Opens all ports.</summary>
    /// <param name="ports">The ports.</param>
    /// <param name="serverOf">Returns the function that serves a port's connections.</param>
    /// <param name="sockets">Creates the sockets.</param>
    /// <param name="loggers">Kestrel's log.</param>
    /// <exception cref="IOException">A port can't be opened.</exception>
    public static async Task<OpenPorts> OpenAsync(
        IReadOnlyList<Port> ports, Func<PortKind, ConnectionDelegate> serverOf, IConnectionListenerFactory sockets,
        ILoggerFactory loggers)
    {
        // Kestrel runs without its usual host: the server handles signals and its lifetime itself.
        var listeners = new Listeners(sockets);
        var kestrel = new KestrelServer(Options.Create(OptionsFor(ports, serverOf)), listeners, loggers);
        try
        {
            await kestrel.StartAsync(new NoHttp(), CancellationToken.None);
            return new OpenPorts(kestrel, listeners);
        }
        catch
        {
            kestrel.Dispose();
            throw;
        }
    }

    /// <summary>Closes a port, and leaves the connections that were made through it.</summary>
    public async Task UnbindAsync(int index) => await _listeners.All[index].UnbindAsync();

    /// <summary>Closes the ports, and all connections that do not end at once.</summary>
    public async Task CloseAsync()
    {
        using var timeout = new CancellationTokenSource(StopTimeout);
        await _kestrel.StopAsync(timeout.Token);
    }

    public void Dispose() => _kestrel.Dispose();

    private static KestrelServerOptions OptionsFor(IEnumerable<Port> ports, Func<PortKind, ConnectionDelegate> serverOf)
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

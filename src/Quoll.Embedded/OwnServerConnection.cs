using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using Quoll.Extensions;
using Quoll.Server.Config;

namespace Quoll.Embedded;

/// <summary>
/// Points the default client to the embedded server, if its connection string is empty or only a root.
/// </summary>
internal sealed class OwnServerConnection(EmbeddedServer server, HostOptions host)
    : IPostConfigureOptions<ZooKeeperSettings>
{
    public void PostConfigure(string? name, ZooKeeperSettings options)
    {
        if (name != Options.DefaultName || !ZooKeeperSettings.LacksServers(options.ConnectionString))
            return;

        // The host creates its services, and so the client, before it starts them. If the client did not wait here, it
        // could reach another server that has the same port.
        var config = server.WaitUntilStarted(host.StartupTimeout);
        if (config.Listen.Port is null && options is { Tls: false, Adjust: null })
        {
            throw new InvalidOperationException(
                "The embedded Quoll server accepts only TLS, but its client has no TLS settings. "
                + "Call AddZooKeeper with Tls, TlsCaFile and TlsCertificateFile, and without servers.");
        }

        options.ConnectionString =
            (options.Tls || config.Listen.Port is null ? OwnAddress.ForTls(config) : OwnAddress.Of(config))
            + options.ConnectionString;
    }
}

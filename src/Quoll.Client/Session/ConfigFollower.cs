using System.Text;

namespace Quoll.Client.Session;

/// <summary>Watches the ensemble's configuration, and gives the client the servers in it.</summary>
internal sealed class ConfigFollower(ZooKeeperClient client, SessionHost host) : IThreadPoolWorkItem
{
    /// <summary>The pause after a server has refused to show the configuration.</summary>
    private static readonly TimeSpan AfterRefusal = TimeSpan.FromMinutes(1);

    private bool IsOver => client.State.State is ConnectionState.Closed or ConnectionState.AuthenticationFailed;

    public void Execute() => _ = RunAsync();

    private async Task RunAsync()
    {
        while (!IsOver)
        {
            try
            {
                var (config, watch) = await client.GetConfigAndWatchAsync().ConfigureAwait(false);
                Use(Encoding.UTF8.GetString(config.Data));
                await watch.Changed.ConfigureAwait(false);
            }
            catch (ZooKeeperException e) when (!IsOver)
            {
                client.Logger.ServersNotFollowed(e.Message);
                var pause = e.Outcome == RequestOutcome.Refused ? AfterRefusal : client.Options.MaxReconnectDelay;
                await Task.Delay(pause, client.Options.TimeProvider).ConfigureAwait(false);
            }
            catch (ZooKeeperException)
            {
                // The client was closed.
            }
        }
    }

    private void Use(string text)
    {
        ServerAddress[] servers;
        try
        {
            var current = ServerAddresses.ParseServer(client.State.Server ?? "");
            servers = MemberLines.AddressesIn(text, client.Options.Tls is not null, current, host.GivenServers);
        }
        catch (ArgumentException e)
        {
            client.Logger.ServersNotFollowed(e.Message);
            return;
        }

        if (servers.Length == 0)
        {
            client.Logger.ServersNotFollowed("the configuration lists no client address that this client can use");
            return;
        }

        client.Logger.ServersFollowed(string.Join(',', servers.AsEnumerable()));
        host.Report(machine => machine.Follow(servers, new Departure(host, machine.Connection)));
    }

    private sealed class Departure(SessionHost host, int connection) : IThreadPoolWorkItem
    {
        public void Execute() =>
            host.Report(machine => machine.OnClosed(connection,
                "the client is moving to another server, because the ensemble's servers have changed"));
    }
}

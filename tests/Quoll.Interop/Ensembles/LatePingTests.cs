using Quoll.Client;
using Quoll.Interop.Servers;

namespace Quoll.Interop.Ensembles;

/// <summary>The pings of Apache's leader wait behind a transaction for longer than a session's timeout.</summary>
public sealed class LatePingTests
{
    private const int BytesPerSecond = 100_000;
    private static readonly TimeSpan SessionTimeout = TimeSpan.FromSeconds(4);
    private static readonly TimeSpan Transfer = SessionTimeout * 2;

    [Fact]
    public async Task The_clients_of_a_follower_and_of_an_observer_keep_their_sessions()
    {
        var stop = TestContext.Current.CancellationToken;
        await using var relays = new RelaySet();
        var plan = new EnsemblePlan(ServerKind.Quoll, ServerKind.Apache)
        {
            Observers = [ServerKind.Quoll],
            Leader = 2,
            Timing = Timeouts.Failover,
            Settings = ["tickTime=400", "initLimit=75", "syncLimit=75", "maxSessionTimeout=60000"],
            Relays = relays,
        };
        await using var ensemble = await EnsembleRun.StartAsync(plan);
        await ensemble.ExplainAsync(async () =>
        {
            await ensemble.MakeLeadAsync(ensemble.Servers[1]);
            await using var follower = await ConnectAsync(ensemble.Servers[0], SessionTimeout);
            await using var observer = await ConnectAsync(ensemble.Servers[2], SessionTimeout);
            var sessions = (follower.Session, observer.Session);
            await using var writer = await ConnectAsync(ensemble.Servers[1], TimeSpan.FromMinutes(1));
            var (_, arrival) = await observer.ExistsAndWatchAsync("/large", stop);

            relays.BytesPerSecond = BytesPerSecond;
            var data = new byte[(int)Transfer.TotalSeconds * BytesPerSecond];
            await writer.CreateAsync("/large", data, cancellationToken: stop);

            // The observer's transfer begins only after the commit.
            await arrival.Changed.WaitAsync(TimeSpan.FromMinutes(1), stop);
            relays.BytesPerSecond = int.MaxValue;

            await follower.SyncAsync(cancellationToken: stop);
            await observer.SyncAsync(cancellationToken: stop);
            Assert.Equal(sessions, (follower.Session, observer.Session));
        });
    }

    private static ValueTask<ZooKeeperClient> ConnectAsync(ServerProcess server, TimeSpan timeout) =>
        ZooKeeperClient.ConnectAsync(
            new ZooKeeperClientOptions { ConnectionString = server.Address, SessionTimeout = timeout },
            TestContext.Current.CancellationToken);
}

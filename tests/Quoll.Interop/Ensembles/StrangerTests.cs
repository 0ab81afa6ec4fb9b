using System.Net;
using System.Net.Sockets;
using System.Text;
using Quoll.Interop.Servers;

namespace Quoll.Interop.Ensembles;

/// <summary>
/// Anyone who can reach the ports for servers can send anything to them. The ensemble must continue without losing data, and log the reason
/// where it closes a connection.
/// </summary>
[Trait("server", "Quoll")]
public sealed class StrangerTests
{
    private const int Clients = 3;
    private const int Writes = 50;
    private const int Many = 600;
    private const string NotRead = "it sent an unexpected packet";

    private static readonly byte[] Question = Encoding.ASCII.GetBytes("GET / HTTP/1.1\r\nHost: localhost\r\n\r\n");
    private static readonly byte[] HugeLength = [0x7f, 0xff, 0xff, 0xff];

    [Fact]
    public Task Noise_on_a_leaders_port_is_logged() => UnderLoadAsync([], async (ensemble, load) =>
    {
        var leader = await ensemble.LeaderAsync();
        (byte[] Said, string Why)[] all =
        [
            (Noise(), "it sent a packet"),
            (Question, "it sent a packet"),
            (PeerWords.Packet(99, 0, []), NotRead),
            (PeerWords.Packet(PeerWords.Ack, 1L << 32, []), NotRead),
            (PeerWords.Packet(PeerWords.FollowerInfo, 0, [1, 2, 3]), "its first packet can't be read"),
            (new Bytes().Int(PeerWords.FollowerInfo).Long(0).Raw(HugeLength).ToArray(),
                "it sent a packet with 2147483647 bytes"),
            (new Bytes().Int(PeerWords.FollowerInfo).Long(0).Int(-2).ToArray(), "it sent a packet with -2 bytes"),
            (PeerWords.Introduction(1, 0)[..20], "timed out waiting for a packet from it"),
            ([], "timed out waiting for a packet from it"),
        ];
        foreach (var (said, why) in all)
        {
            using var stranger = await RawClient.DialAsync(ensemble.QuorumPort(leader).Port);
            await stranger.SendInVainAsync(said);
            await stranger.ReadToEndAsync();
            await UntilSaidOfAsync(leader, stranger, why);
            await load.UntilAcknowledgedAsync(Writes);
        }
    });

    [Fact]
    public Task Noise_on_an_election_port_is_logged() => UnderLoadAsync(["cnxTimeout=1000"], async (ensemble, load) =>
    {
        (byte[] Said, string Why)[] all =
        [
            (Noise(), "its first bytes are not those of a ZooKeeper server"),
            (new Bytes().Long(-65536).Long(9).Raw(HugeLength).ToArray(), "its first bytes are not those of a ZooKeeper server"),
            (Question, "sent a message of"),
            ([.. PeerWords.Greeting(9), .. HugeLength], "server 9 sent a message of 2147483647 bytes"),
            (PeerWords.Greeting(9)[..12], "it did not send an initial message in time"),
            ([], "it did not send an initial message in time"),
        ];
        foreach (var server in ensemble.Servers.Take(2))
        {
            foreach (var (said, why) in all)
            {
                using var stranger = await RawClient.DialAsync(ensemble.ElectionPort(server).Port);
                await stranger.SendInVainAsync(said);
                await stranger.ReadToEndAsync();
                await UntilSaidOfAsync(server, stranger, why);
            }

            await load.UntilAcknowledgedAsync(Writes);
        }
    });

    [Fact]
    public Task More_connections_than_any_ensemble_has_are_refused() => UnderLoadAsync(["cnxTimeout=3000"], async (ensemble, load) =>
    {
        var leader = await ensemble.LeaderAsync();
        (IPEndPoint Port, string Why)[] all =
        [
            (ensemble.QuorumPort(leader), "there are 512 connections already"),
            (ensemble.ElectionPort(leader), "512 other connections have not sent an initial message"),
        ];
        foreach (var (port, why) in all)
        {
            var strangers = await Task.WhenAll(Enumerable.Range(0, Many).Select(_ => TryDialAsync(port.Port)));
            await leader.UntilSaidAsync(why);
            await load.UntilAcknowledgedAsync(Writes);
            foreach (var stranger in strangers)
                stranger?.Dispose();
        }

        // Until the server has noticed that those connections are closed, it refuses some of these before it reads their numbers.
        var servers = new List<RawClient>();
        await Deadline.UntilAsync(TimeSpan.FromMinutes(1), "it refuses the 65th server that is not in the list", async () =>
        {
            for (var i = 0; i < 10; i++)
            {
                servers.Add(await RawClient.DialAsync(ensemble.ElectionPort(leader).Port));
                await servers[^1].SendInVainAsync(PeerWords.Greeting(100 + servers.Count));
            }

            return leader.Output.Contains("limit of 64 unknown servers has been reached", StringComparison.Ordinal);
        });
        await load.UntilAcknowledgedAsync(Writes);
        servers.ForEach(server => server.Dispose());
    });

    [Fact]
    public Task A_connection_with_another_servers_number_is_logged_and_harmless() => UnderLoadAsync([], async (ensemble, load) =>
    {
        var leader = await ensemble.LeaderAsync();
        var own = ensemble.NumberOf(leader);
        var connected = own == 1 ? 2 : 1;
        using var first = await DialAsync(ensemble, leader, PeerWords.Introduction(own, 1));
        await first.ReadToEndAsync();
        await UntilSaidOfAsync(
            leader, first, $"duplicate server id: it claims this server's id, {own}. Check myid on both servers");

        using var second = await DialAsync(ensemble, leader, PeerWords.Introduction(connected, 1));
        await leader.UntilSaidAsync(
            $"server {connected} was disconnected: a newer connection has the same server id. Either it has "
            + "reconnected, or another server has its id");
        await ensemble.AgreeAsync();

        using var third = await DialAsync(ensemble, leader, PeerWords.Introduction(77, 1));
        await leader.UntilSaidAsync("server 77 (");
        var epoch = await PeerWords.ReadEpochAsync(third);
        await third.SendAsync(PeerWords.Promise((epoch + 5) << 32, (int)epoch + 5));
        await third.ReadToEndAsync();
        await leader.UntilSaidAsync($"server 77 was disconnected: its history (epoch {epoch + 5}, 0x{epoch + 5:x}00000000) is ahead");

        using var fourth = await DialAsync(ensemble, leader, PeerWords.Introduction(connected, int.MaxValue));
        await fourth.ReadToEndAsync();
        await UntilSaidOfAsync(leader, fourth, $"server {connected} reports the invalid accepted epoch {int.MaxValue}");

        // On the election port: this server's own id, and that of a connected server.
        using var fifth = await RawClient.DialAsync(ensemble.ElectionPort(leader).Port);
        await fifth.SendAsync(PeerWords.Greeting(own));
        await fifth.ReadToEndAsync();
        await UntilSaidOfAsync(leader, fifth, $"duplicate server id: it claims this server's id, {own}");
        using var sixth = await RawClient.DialAsync(ensemble.ElectionPort(ensemble.Servers[0]).Port);
        await sixth.SendAsync(PeerWords.Greeting(3));
        await ensemble.Servers[0].UntilSaidAsync("server 3 has opened another election connection, from");
        await ensemble.AgreeAsync();
        await load.UntilAcknowledgedAsync(Writes);
    });

    [Fact]
    public async Task A_replayed_handshake_replaces_a_learner_only_briefly()
    {
        await using var relays = new RelaySet();
        await using var ensemble = await EnsembleRun.StartAsync(EnsemblePlan.Failover(3) with { Relays = relays });
        await ensemble.ExplainAsync(async () =>
        {
            await using var load = await RoamingLoad.BeginAsync(ensemble, Clients);
            await load.UntilAcknowledgedAsync(Writes);
            var leader = await ensemble.LeaderAsync();
            for (var time = 0; time < 3; time++)
            {
                var handshake = PeerWords.HandshakeOf(relays.Heard(ensemble.QuorumPort(leader))
                    .First(said => said is [0, 0, 0, PeerWords.FollowerInfo, ..]));
                using var stranger = await DialAsync(ensemble, leader, handshake);
                await leader.UntilSaidAsync("it has reconnected, or another server has its id");
                await load.UntilAcknowledgedAsync(Writes);
                await ensemble.AgreeAsync();
            }

            await load.FinishAsync();
        });
    }

    private static async Task UnderLoadAsync(string[] settings, Func<EnsembleRun, RoamingLoad, Task> test)
    {
        await using var ensemble = await EnsembleRun.StartAsync(
            EnsemblePlan.Failover(3, ["initLimit=8", "snapCount=20000", .. settings]));
        await ensemble.ExplainAsync(async () =>
        {
            await using var load = await RoamingLoad.BeginAsync(ensemble, Clients);
            await load.UntilAcknowledgedAsync(Writes);
            await test(ensemble, load);
            await load.FinishAsync();
            Assert.All(ensemble.Servers, server => Assert.True(server.Runs));
        });
    }

    private static async Task<RawClient> DialAsync(EnsembleRun ensemble, ServerProcess server, byte[] said)
    {
        var client = await RawClient.DialAsync(ensemble.QuorumPort(server).Port);
        await client.SendAsync(said);
        return client;
    }

    // A refused connection may fail before it is established.
    private static async Task<RawClient?> TryDialAsync(int port)
    {
        try
        {
            return await RawClient.DialAsync(port);
        }
        catch (SocketException)
        {
            return null;
        }
    }

    private static Task UntilSaidOfAsync(ServerProcess server, RawClient stranger, string why)
    {
        var port = $":{stranger.LocalPort}";
        return server.UntilAsync(
            $"it logs for {port}: {why}",
            () => server.Output.Split('\n').Any(line => line.Contains(port, StringComparison.Ordinal)
                && line.Contains(why, StringComparison.Ordinal)));
    }

    // Random bytes, with an invalid value wherever a server reads a length or a version.
    private static byte[] Noise()
    {
        var bytes = new byte[4096];
        new Random(20260711).NextBytes(bytes);
        bytes[0] = 0x90;
        bytes[12] = 0x90;
        return bytes;
    }
}

using Quoll.Core;
using Quoll.Protocol;

namespace Quoll.Tests.Core.Zab;

/// <summary>Many sessions expire at the same moment, as after the failure of a whole zone.</summary>
public sealed class MassExpiryTests
{
    [Theory]
    [InlineData(600, 1, 256)]
    [InlineData(7, 1_024, 4)]
    public void A_leader_closes_one_batch_at_a_time_and_begins_the_next_without_a_pause(
        int sessions, int ephemerals, int batch)
    {
        using var server = new SteppedServer(new PeerOptions());
        var clients = Enumerable.Range(0, sessions).Select(_ => Holder(server, ephemerals)).ToList();

        server.DiskWaits = true;
        server.Pass(20_000);
        Assert.Equal(batch, server.Notices.Count(notice => notice.Kind == NoticeKind.SessionExpired));
        server.DiskWaits = false;
        server.RunDisk();
        while (server.Peer.HasMore)
        {
            server.Do(peer => peer.Advance(new Instant(server.Now), server.Now));
            server.RunDisk();
        }

        Assert.DoesNotContain(clients, client => server.Peer.HasSession(client.SessionId));
        Assert.Empty(server.ZnodesOnDisk());
    }

    private static TestClient Holder(SteppedServer server, int ephemerals)
    {
        var client = server.Client();
        server.RunDisk();
        for (var index = 0; index < ephemerals; index++)
            client.Do(Ask.Create("/lock-", mode: CreateMode.EphemeralSequential));
        return client;
    }
}

using Quoll.Core;
using Quoll.Core.Connections;
using Quoll.Protocol;
using Quoll.Server.Config;
using Quoll.Server.Status;
using Quoll.Tests.Core;
using Quoll.Tests.Core.Zab;

namespace Quoll.Tests.Server.Status;

/// <summary>A wait counts for its own reason alone, and only while it lasts.</summary>
public sealed class WaitMetricTests
{
    private const string Waited = "quoll_request_wait_seconds_total";

    [Fact]
    public void Each_write_counts_the_time_of_its_fsync_for_the_disk()
    {
        var server = new PeerDriver();
        var client = server.Connect();

        client.Send(Ask.Create("/a"));
        client.Send(Ask.Create("/b"));
        server.Pass(300);
        server.SyncOne();
        server.Pass(25);
        server.SyncOne();
        server.Pass(1_000);

        Assert.Equal(("disk", 0.625m), OnlyWaitOf(server.Peer));
    }

    [Theory]
    [InlineData(1, 1, 2, "disk")]
    [InlineData(1, 2, 3, "quorum")]
    [InlineData(3, 2, 3, "disk")]
    [InlineData(3, 1, 2, "quorum")]
    public void Slow_disks_of_other_servers_count_for_the_quorum(long server, long slow, long alsoSlow, string reason)
    {
        using var ensemble = KeepingEnsemble.Serves();
        var client = ensemble.Client(server);
        ensemble.HangDisk(slow);
        ensemble.HangDisk(alsoSlow);

        ensemble[server].Offer(client, Ask.Create("/a"));
        var start = ensemble[server].Now;
        ensemble.Run(200);

        Assert.Empty(client.Replies);
        Assert.Equal((reason, (ensemble[server].Now - start) / 1000m), OnlyWaitOf(ensemble[server].Peer));
    }

    [Fact]
    public void A_member_that_is_ahead_of_its_log_waits_for_the_quorum()
    {
        using var ensemble = KeepingEnsemble.Serves();
        var client = ensemble.Client(1);
        ensemble.HangDisk(1);
        ensemble.Write(3, "/ahead");
        ensemble.HangDisk(2);

        ensemble[1].Offer(client, Ask.Create("/a"));
        ensemble.Run(200);

        Assert.Equal("quorum", OnlyWaitOf(ensemble[1].Peer).Item1);
    }

    [Fact]
    public void An_election_counts_for_a_forwarded_write_and_for_a_read_in_its_socket()
    {
        using var ensemble = KeepingEnsemble.Serves();
        var (server, writer, reader) = (ensemble[1], ensemble.Client(1), ensemble.Client(1));
        writer.Send(Ask.Create("/a"));
        ensemble.Crash(3);
        server.Offer(reader, Ask.Exists("/"));

        server.Pass(200);
        Assert.Equal(("election", 0.4m), OnlyWaitOf(server.Peer));

        ensemble.Run(1_000);
        Assert.All([writer, reader], client => Assert.Equal(ErrorCode.Ok, Assert.Single(client.Replies).Error));
        var atEnd = OnlyWaitOf(server.Peer);
        ensemble.Run(1_000);
        Assert.Equal(atEnd, OnlyWaitOf(server.Peer));
    }

    [Fact]
    public void A_read_without_room_for_its_reply_counts_for_the_budget()
    {
        var server = new PeerDriver(new PeerOptions { Memory = new MemoryLimits { Replies = 2_000_000 } });
        var (client, budget) = (server.Connect(), server.Peer.Outbox.Clients.Budget);
        client.Do(Ask.Create("/large", new string('x', 500_000)));

        budget.Held = budget.Limit;
        client.Send(Ask.GetData("/large"));
        server.Pass(700);
        budget.Held = 0;
        server.Jump(0);
        server.Pass(1_000);

        Assert.Equal(("budget", 0.7m), OnlyWaitOf(server.Peer));
    }

    [Fact]
    public void A_delayed_request_counts_for_the_rate_limit_until_it_is_accepted()
    {
        var server = new PeerDriver(new PeerOptions { RateLimit = new RateLimitOptions(2) });
        var (client, start) = (server.Connect(), server.Now);

        for (var sent = 0; sent < 10 && server.Peer.Accepts(client.Connection); sent++)
            client.Send(Ask.Exists("/"));
        while (!server.Peer.Accepts(client.Connection))
            server.Jump(10);
        var waited = server.Now - start;
        server.Pass(1_000);

        Assert.True(server.Peer.Accepts(client.Connection));
        Assert.Equal(("rate_limit", waited / 1000m), OnlyWaitOf(server.Peer));
    }

    // The labels come from the names of enums, and alerts depend on them.
    [Theory]
    [InlineData(Waited, "disk quorum election draining budget rate_limit busy login audit")]
    [InlineData(
        "quoll_election_connections_closed_total",
        "timeout history_replaced same_epoch moves_not_logged config_changed buffer_full extensions_ended "
        + "inheritance_ended")]
    public void Each_reason_keeps_its_label(string metric, string labels) =>
        Assert.Empty(labels.Split(' ').Except(Read(new PeerDriver().Peer, metric).Select(reading => reading.Label)));

    private static (string Reason, decimal Seconds) OnlyWaitOf(QuorumPeer peer) =>
        Assert.Single(from wait in Read(peer, Waited) where wait.Number != 0 select (wait.Label!, wait.Number));

    private static IEnumerable<Reading> Read(QuorumPeer peer, string metric)
    {
        var (about, counters) = (peer.Introspection, new ServerCounters());
        var source = new TurnSource(about, new ServerStatus(about, counters), counters, new ServerConfig());
        return MetricTable.ReadOnTurn(source).Where(reading => reading.Metric.Name == metric);
    }
}

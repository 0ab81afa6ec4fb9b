using Quoll.Core;
using Quoll.Core.Connections;
using Quoll.Protocol;
using Quoll.Tests.Core.Zab;

namespace Quoll.Tests.Core.Requests;

public sealed class RateLimitTests
{
    private static readonly Ask Read = Ask.Exists("/");

    [Theory]
    [InlineData(1, 1)]
    [InlineData(100, 1)]
    [InlineData(100, 20)]
    [InlineData(3000, 2)]
    public void The_connections_of_an_address_get_the_rate_and_a_burst_of_one_second(int rate, int connections)
    {
        var driver = Start(rate);

        var sent = Flood(driver, 4_000, [.. Enumerable.Range(0, connections).Select(_ => driver.Connect())]);

        Assert.InRange(sent, 4.9 * rate, (5 * rate) + connections);
        Assert.InRange(driver.Peer.Limiter.Delayed, 1, driver.Peer.Limiter.Exceeded);
    }

    [Fact]
    public void Invented_digest_users_count_for_their_address()
    {
        var driver = Start(10);
        var clients = new[] { driver.Connect(), driver.Connect() };
        clients[0].Do(Ask.AddAuth("digest", "ann:1"));
        clients[1].Do(Ask.AddAuth("digest", "super:wrong"));

        Assert.Equal(12, Flood(driver, 0, clients));
    }

    [Fact]
    public void Other_addresses_and_verified_identities_have_their_own_limits()
    {
        var driver = Start(10);
        Flood(driver, 0, driver.Connect());
        var super = driver.Connect();
        super.Do(Ask.AddAuth("digest", "super:secret"));

        Assert.Equal(11, Flood(driver, 0, super));
        Assert.Equal(11, Flood(driver, 0, driver.Connect(address: "10.0.0.2")));
        Assert.Equal(11, Flood(driver, 0, driver.Connect(subject: "CN=ann")));
        Assert.Equal(1, Flood(driver, 0, driver.Connect(address: "10.0.0.3", subject: "CN=ann")));
    }

    [Fact]
    public void Each_connection_gets_a_reply_in_an_eighth_of_its_timeout_and_the_debt_does_not_grow()
    {
        var driver = Start(1);
        TestClient[] clients = [.. Enumerable.Range(0, 50).Select(_ => driver.Connect(8_000))];
        for (var second = 0; second < 30; second++)
        {
            Flood(driver, 1_000, clients);
            Assert.All(clients, client => Assert.InRange(client.Heard.Count, 1, 3));
            Array.ForEach(clients, client => client.Heard.Clear());
        }

        driver.Pass(2_000);

        Assert.Equal(2, Flood(driver, 0, clients[0]));
    }

    [Fact]
    public void Pings_are_free_unless_they_are_a_flood()
    {
        var driver = Start(1);
        var idle = driver.Connect();
        Flood(driver, 0, driver.Connect());
        for (var ping = 0; ping < 10; ping++)
            idle.Do(Ask.Ping);
        Assert.True(driver.Peer.Accepts(idle.Connection));

        idle.Do(Ask.Ping);

        Assert.False(driver.Peer.Accepts(idle.Connection));
    }

    [Fact]
    public void Reads_on_other_threads_go_on_and_count()
    {
        var driver = Start(1000);
        var (reads, client) = (driver.Peer.AddReads(), driver.Connect());
        var frame = new Bytes().Int(1).Int((int)Read.Op).Raw(Read.Body).ToArray();
        var shared = 0;
        while (driver.Peer.Accepts(client.Connection))
        {
            client.Send(Read);
            while (driver.Peer.TryRead(reads, client.Connection, frame, new Instant(driver.Now)))
                shared++;
            driver.Jump(0);
        }

        Assert.Equal(1001, shared + client.Heard.Count);
        Assert.InRange(shared, 500, 1000);
    }

    [Fact]
    public void The_mode_that_only_logs_delays_nothing_and_names_a_client_once_a_minute()
    {
        var driver = new PeerDriver(new PeerOptions { RateLimit = new RateLimitOptions(1, OnlyLogs: true) });
        var client = driver.Connect();
        for (var request = 0; request < 900; request++)
        {
            client.Do(Read);
            Assert.True(driver.Peer.Accepts(client.Connection));
            driver.Pass(100);
        }

        var named = driver.Notices.Where(notice => notice.Kind == NoticeKind.RateExceeded);
        Assert.Equal(["127.0.0.1", "127.0.0.1"], named.Select(notice => notice.Text));
        Assert.Equal((0, 899), (driver.Peer.Limiter.Delayed, driver.Peer.Limiter.Exceeded));
    }

    [Fact]
    public void The_table_and_the_log_are_bounded_and_further_clients_are_still_limited()
    {
        var driver = Start(1);
        var client = driver.Connect();
        for (var user = 0; user < RateLimiter.MaxBuckets; user++)
        {
            client.Connection.Identities = [new("sasl", $"{user}")];
            driver.Peer.Limiter.OnRequest(client.Connection, OpCode.Exists, new Instant(driver.Now));
            driver.Peer.Limiter.OnRequest(client.Connection, OpCode.Exists, new Instant(driver.Now));
        }

        Assert.Equal(2, Flood(driver, 0, driver.Connect()));
        Assert.Equal(RateLimiter.MaxBuckets, driver.Peer.Limiter.BucketCount);
        Assert.Equal(RateLimiter.MaxNoticesInMinute, driver.Notices.Count(each => each.Kind == NoticeKind.RateLimited));
        driver.Pass(71_000);
        Assert.Equal(0, driver.Peer.Limiter.BucketCount);
    }

    [Fact]
    public void Turning_the_limit_off_ends_all_pauses_and_leaves_no_state()
    {
        var driver = Start(1);
        var client = driver.Connect();
        Flood(driver, 0, client);

        driver.Peer.ChangeOptions(new PeerOptions());

        Assert.True(driver.Peer.Accepts(client.Connection));
        client.Do(Read);
        Assert.Null(client.Connection.Pace);
        Assert.Equal(0, driver.Peer.Limiter.BucketCount);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(4)]
    public void A_reloaded_limit_and_a_limited_session_outlive_an_election(long server)
    {
        using var ensemble = KeepingEnsemble.Serves();
        var client = ensemble.Client(server);
        ensemble[server].Do(peer => peer.ChangeOptions(new PeerOptions { RateLimit = new RateLimitOptions(3) }));
        for (var step = 0; step < 400; step++)
        {
            if (ensemble[server].Peer.Accepts(client.Connection))
                client.Send(Ask.Create($"/{step}"));
            if (step == 50)
                ensemble.Crash(3);

            // One round of 100 ms.
            ensemble.Run(0);
        }

        Assert.False(client.IsClosed);
        Assert.InRange(client.Replies.Count, 118, 124);
        Assert.All(client.Replies, reply => Assert.Equal(ErrorCode.Ok, reply.Error));
    }

    private static PeerDriver Start(int rate) => new(new PeerOptions
    {
        RateLimit = new RateLimitOptions(rate),
        SuperDigest = "super:lK75jTNcA+U9vtVEw5vB51mj/w4=",
    });

    // Sends all that the peer accepts in this time, and returns the number of requests.
    private static int Flood(PeerDriver driver, int milliseconds, params TestClient[] clients)
    {
        var sent = 0;
        for (var end = driver.Now + milliseconds; ; driver.Jump(10))
        {
            foreach (var client in clients)
            {
                for (; sent < 100_000 && driver.Peer.Accepts(client.Connection); sent++)
                    client.Send(Read);
            }

            if (driver.Now >= end)
                return sent;
        }
    }
}

using Quoll.Client;
using Quoll.Client.Requests;
using Quoll.Client.Session;

namespace Quoll.Tests.Client;

/// <summary>How clients follow changes of the ensemble's configuration.</summary>
public sealed class FollowTests
{
    private const int Clients = 3000;

    [Theory]
    [InlineData("a b c", "a b c d e", 0.4)]
    [InlineData("a b c d e", "a b c", 0.4)]
    [InlineData("a b c", "a b d", 0.333)]
    [InlineData("a b c d e", "a b c f", 0.4)]
    [InlineData("a b c", "d e f", 1)]
    [InlineData("a b c", "a b c", 0)]
    public void Each_server_gets_as_many_clients_as_the_others_and_no_client_moves_without_need(string before, string after, double moving)
    {
        var random = new Random(1);
        var (old, now) = (Addresses(before), Addresses(after));
        var (moved, counts) = (0, now.ToDictionary(server => server, _ => 0));
        for (var i = 0; i < Clients; i++)
        {
            var servers = NewList(old, random);
            var current = old[i % old.Length];
            if (servers.Rebalance(now, current))
            {
                moved++;
                current = servers.Next();
            }

            counts[current]++;
        }

        Assert.Equal(moving, (double)moved / Clients, tolerance: 0.03);
        Assert.All(counts.Values, count => Assert.Equal(1, (double)count * now.Length / Clients, tolerance: 0.1));
    }

    [Fact]
    public void A_client_that_moves_tries_all_servers_in_turn()
    {
        var servers = NewList(Addresses("a b c"), new Random(1));
        Assert.True(servers.Rebalance(Addresses("b c d"), new ServerAddress("a", 1)));

        Assert.Equal("d", servers.Next().Host);
        Assert.Equal(["b", "c"], new[] { servers.Next().Host, servers.Next().Host }.Order());
    }

    [Fact]
    public void A_client_moves_only_after_its_sent_requests_are_answered()
    {
        var driver = new MachineDriver();
        driver.Connect();
        var (first, second) = (driver.Submit(new SyncRequest("", "/a")), driver.Submit(new SyncRequest("", "/b")));
        var departure = new Departure();

        driver.Step(machine => machine.Follow(Addresses("d"), departure));
        driver.Sent.Clear();
        driver.Submit(new SyncRequest("", "/c"));
        Assert.Empty(driver.Sent);
        driver.Answer(1, body: Path).Answer(2, body: Path);
        Assert.True(first.IsDone && second.IsDone);
        Assert.Contains(departure, driver.Woken);

        driver.Lose().Pass(0.1);
        Assert.Equal("d", driver.Dialed?.Host);
        driver.Connect();
        Assert.Single(driver.Sent);
    }

    [Theory]
    [InlineData("server.1=zk1:2888:3888:participant;2181", false, "zk1:2181")]
    [InlineData("server.1=zk1:2888:3888:participant;0.0.0.0:2181\nserver.2=zk2:2888:3888:observer;10.0.0.2:2182\nversion=100000000", false,
        "zk1:2181 10.0.0.2:2182")]
    [InlineData("server.1=[fd00::1]:2888:3888:participant;[0:0:0:0:0:0:0:0]:2181", false, "[fd00::1]:2181")]
    [InlineData("server.1=zk1:2888:3888|zk1b:2888:3888;2181;2281", false, "zk1:2181")]
    [InlineData("server.1=zk1:2888:3888;2181;2281\nserver.2=zk2:2888:3888;2181", true, "zk1:2281 zk2:2181")]
    [InlineData("server.1=zk1:2888:3888;;2281", false, "")]
    [InlineData("server.1=zk1:2888:3888\nserver.2=zk2:2888:3888;127.0.0.1:2181", false, "")]
    [InlineData("server.1=127.0.0.1:2888:3888;127.0.0.1:2181", false, "127.0.0.1:2181")]
    public void Members_that_clients_cannot_reach_are_skipped(string text, bool isTls, string expected) =>
        The_working_address_decides_which_others_are_usable(text, isTls, "localhost:2181", expected);

    [Theory]
    [InlineData("server.1=zk1:2888:3888;2181\nserver.2=zk2:2888:3888;2181", true, "zk1:2281", "zk1:2281 zk2:2281")]
    [InlineData("server.1=zk1:2888:3888;2181\nserver.2=zk2:2888:3888;2182", true, "zk1:2181", "zk1:2181 zk2:2182")]
    [InlineData("server.1=zk1:2888:3888\nserver.2=zk2:2888:3888:participant", true, "zk1:2281", "zk1:2281 zk2:2281")]
    [InlineData("server.1=[fd00::1]:2888:3888", true, "[fd00::1]:2281", "[fd00::1]:2281")]
    [InlineData("server.1=zk1:2888:3888\nserver.2=zk2:2888:3888", true, "proxy:2281", "")]
    [InlineData("server.1=zk1:2888:3888\nserver.2=zk2:2888:3888", true, "zk1:2281,zk2:2282", "")]
    [InlineData("server.1=zk1:2888:3888\nserver.2=zk1:2889:3889", true, "zk1:2281", "")]
    [InlineData("server.1=zk1:2888:3888;;2281\nserver.2=zk2:2888:3888", true, "zk1:2281", "zk1:2281")]
    [InlineData("server.1=localhost:2888:3888;2181", false, "zk1:2181", "")]
    [InlineData("server.1=[::1]:2888:3888;0.0.0.0:2181", false, "zk1:2181", "")]
    public void The_working_address_decides_which_others_are_usable(
        string text, bool isTls, string connectionString, string expected)
    {
        var given = ServerAddresses.Parse(connectionString).Servers;
        var found = MemberLines.AddressesIn(text, isTls, given[0], given);
        Assert.Equal(expected, string.Join(' ', found.AsEnumerable()));
    }

    [Fact]
    public void A_client_returns_to_its_own_servers_if_the_learnt_ones_fail()
    {
        var (servers, proxy) = (NewList(Addresses("other proxy"), new Random(1)), new ServerAddress("proxy", 1));
        servers.OnServed(proxy);
        servers.Rebalance(Addresses("a b c"), proxy);
        Assert.Matches("^[abc] proxy [abc] other$", Attempts());

        servers.OnServed(new ServerAddress("a", 1));
        Assert.Matches("^[abc] [abc] [abc] proxy$", Attempts());

        servers.Replace(Addresses("d"), null);
        Assert.Equal("d d d d", Attempts());

        string Attempts() => string.Join(' ', Enumerable.Range(0, 4).Select(_ => servers.Next().Host));
    }

    [Fact]
    public void One_member_that_lags_does_not_send_a_client_back_to_a_removed_server()
    {
        var driver = new MachineDriver();
        driver.Connect();
        driver.Step(machine => machine.Follow(Addresses("x y"), new Departure()));
        driver.Lose().Pass(0.1);
        var first = driver.Dialed!.Host;

        driver.Step(machine => machine.OnOpened(machine.Connection));
        driver.Lose().Pass(0.1);

        Assert.Equal(first == "x" ? "y" : "x", driver.Dialed.Host);
    }

    private static void Path(ref Quoll.Protocol.Jute.JuteWriter writer) => writer.WriteBytes("/a"u8);

    private static ServerList NewList(ServerAddress[] servers, Random random) =>
        new(servers, random, new ZooKeeperClientOptions { ConnectionString = "a" });

    private static ServerAddress[] Addresses(string hosts) => [.. hosts.Split(' ').Select(host => new ServerAddress(host, 1))];

    private sealed class Departure : IThreadPoolWorkItem
    {
        public void Execute()
        {
        }
    }
}

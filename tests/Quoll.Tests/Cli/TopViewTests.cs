using Quoll.Admin.Shapes;
using Quoll.Cli;
using Quoll.Tools.StatusClient;
using Quoll.Tools.Survey;

namespace Quoll.Tests.Cli;

public sealed class TopViewTests
{
    [Fact]
    public void The_busiest_clients_are_listed_below_the_servers()
    {
        var before = new TopSample(
            TimeSpan.FromSeconds(10), State(Server("a:1", "leader", 100, 5), Server("b:1", "follower", 0, 3)),
            [Client("a:1", "10.0.0.1:5", "0x1", 900), Client("a:1", "10.0.0.2:6", "0x2", 7)]);
        var now = new TopSample(
            TimeSpan.FromSeconds(12),
            State(
                Server("a:1", "leader", 300, 9), Server("b:1", "follower", 50, 7), new("c:1", Contact.Refused)),
            [Client("a:1", "10.0.0.1:5", "0x1", 900), Client("a:1", "10.0.0.2:6", "0x2", 207)]);

        Assert.Equal(
            """
            2 of 3 serve, a:1 leads
            Serving with a quorum. The members are unknown, so this view may be partial.
            SERVER ROLE CLIENTS REQUESTS/S OUTSTANDING LATENCY ZNODES ZXID BEHIND VERSION WATCHES MEMORY
            a:1 leader 3 100 0 1.0ms* 9 0x9 0 quoll-0.1.0
            b:1 follower 3 25 0 1.0ms* 9 0x7 2 quoll-0.1.0
            c:1 no answer
            * recent latency is unavailable; this may be the average since server start

            CLIENT SERVER SESSION REQUESTS/S QUEUED LATENCY avg/max CONNECTED LAST WATCHES
            10.0.0.2:6 a:1 0x2 100 4 1/2 0:00:00 GETD
            10.0.0.1:5 a:1 0x1 0 4 1/2 0:00:00 GETD
            """,
            string.Join('\n', new TopView(before, now, isColoured: false).Draw(40).Select(Words)));

        var few = new TopView(before, now, isColoured: false).Draw(11).Select(Words).ToList();
        Assert.Equal(11, few.Count);
        Assert.StartsWith("10.0.0.2:6", few[^2], StringComparison.Ordinal);
        Assert.Equal("1 of 2 clients", few[^1]);
    }

    [Fact]
    public void The_results_of_a_script_are_the_tables_of_the_servers_that_it_has_named()
    {
        var servers = State(Server("a:1", "follower", 3, 9), Server("b:1", "leader", 6, 9)).Servers;
        var now = new TopSample(
            default, new([servers[0] with { IsNamed = true }, servers[1]]),
            [Client("a:1", "10.0.0.1:5", "0x1", 9), Client("b:1", "10.0.0.2:6", "0x2", 7)])
        {
            Notes = ["a:1 is shy.", "b:1 is shy."],
        };

        var lines = new TopView(null, now, isColoured: false) { IsForScripts = true }.Draw(40)
            .ToLookup(line => line.IsResult, Words);

        Assert.Equal(
            """
            1 of 1 serve

            SERVER ROLE CLIENTS REQUESTS/S OUTSTANDING LATENCY min/avg/max ZNODES ZXID BEHIND VERSION WATCHES MEMORY
            a:1 follower 3 0 0/1/2 9 0x9 0 quoll-0.1.0

            CLIENT SERVER SESSION REQUESTS/S QUEUED LATENCY avg/max CONNECTED LAST WATCHES
            10.0.0.1:5 a:1 0x1 4 1/2 0:00:00 GETD
            """,
            string.Join('\n', lines[true]));
        Assert.Contains("a:1 is shy. The same applies to b:1.", lines[false]);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Waits_are_a_remark_that_no_script_takes_for_a_row(bool isForScripts)
    {
        var server = State(Server("a:1", "leader", 3, 9)).Servers[0];
        var answer = server.Load with { Waits = [new("disk", 84_210), new("rate_limit", 100)] };
        server = server.With(Tools.OwnReports.Of(answer, new Dictionary<string, double>()));
        var now = new TopSample(default, new([server with { IsNamed = true }]), []);

        var lines = new TopView(null, now, isColoured: false) { IsForScripts = isForScripts }.Draw(40);

        Assert.Contains(
            ViewLine.Remark("Time that a:1 spent waiting in the last minute: disk 84.2s, rate_limit 0.1s"), lines);
    }

    [Fact]
    public void A_usual_terminal_has_room_for_clients_and_for_the_ends_of_long_paths()
    {
        const string Name = "zk1.example.org:2181";
        var row = new LoadRow(Name, "0x1", "10.100.200.250:54321", "getData", $"/{new string('x', 200)}/end", 5, 1);
        var now = new TopSample(
            TimeSpan.Zero, State(Server(Name, "leader", 3, 0x100000001)),
            [.. Enumerable.Repeat(Client(Name, row.Client, "0x1000a2b3c4d0001", 1), 100)])
        {
            Load = new LoadAnswer(5, true, 50, false, [.. Enumerable.Repeat(row, 10)], []),
            Notes = [$"{new string('n', 50)} {new string('n', 50)}"],
        };

        var lines = new TopView(null, now, isColoured: false, 80).Draw(22).Select(line => line.Text).ToList();

        Assert.Equal(22, lines.Count);
        Assert.All(lines, line => Assert.InRange(line.Length, 0, 80));
        Assert.Contains("x/end", lines[^2], StringComparison.Ordinal);
        Assert.Matches("^the . busiest in the last 5 s on 0 of 1 servers, estimated from samples$", lines[^1]);
    }

    [Fact]
    public void A_restarted_server_has_no_rate_and_one_of_an_older_epoch_is_an_epoch_behind()
    {
        var before = new TopSample(
            default, State(Server("a:1", "follower", 100, 1), Server("b:1", "leader", 5, 1)), []);
        var state = State(Server("a:1", "follower", 3, 0x100000001), Server("b:1", "leader", 6, 0x200000000));

        var lines = new TopView(before, new(TimeSpan.FromSeconds(1), state, []), isColoured: false).Draw(40).ToList();

        Assert.Equal("a:1 follower 3 0 1.0ms* 9 0x100000001 an epoch quoll-0.1.0", Words(lines[3]));
        Assert.Equal("b:1 leader 3 1 0 1.0ms* 9 0x200000000 0 quoll-0.1.0", Words(lines[4]));
    }

    [Fact]
    public void The_list_of_a_servers_clients_is_parsed()
    {
        const string Told = """
             /127.0.0.1:51248[0](queued=0,recved=1,sent=0)
             /[0:0:0:0:0:0:0:1]:51262[1](queued=2,recved=20,sid=0x1000a2b3c4d0001,lop=GETD,est=1700000000000,to=10000,maxlat=2)

            """;
        var clients = ShellConnection.Parse("zk:2181", Told).ToList();
        Assert.Equal(["127.0.0.1:51248", "[0:0:0:0:0:0:0:1]:51262"], clients.Select(client => client.Address));
        Assert.Equal(["", "0x1000a2b3c4d0001"], clients.Select(client => client.Session));
        Assert.Equal((20, 2, "GETD"), (clients[1].Received, clients[1].Queued, clients[1].Field("lop")));
        Assert.Equal("1d 3h", TopView.Duration(clients[1].Age(DateTimeOffset.FromUnixTimeMilliseconds(1700000000000).AddHours(27.5))));
    }

    [Fact]
    public void A_script_is_told_if_none_of_its_servers_leads()
    {
        var state = State(Server("a:1", "follower", 3, 9), Server("b:1", "follower", 6, 9));
        var view = new TopView(null, new TopSample(TimeSpan.Zero, state, []), isColoured: false);

        Assert.Equal("2 of 2 serve, none of these leads", view.Draw(40).First(line => line.IsResult).Text);
    }

    private static string Words(ViewLine line) =>
        string.Join(' ', line.Text.Split(' ', StringSplitOptions.RemoveEmptyEntries));

    private static EnsembleState State(params SurveyedServer[] servers) => new(servers);

    private static SurveyedServer Server(string name, string mode, long received, long zxid) => SurveyedServer.Parse(name, $"""
        Zookeeper version: 3.9.5-quoll-0.1.0, built on 2026-01-01 00:00 UTC
        Latency min/avg/max: 0/1/2
        Received: {received}
        Connections: 3
        Outstanding: 0
        Zxid: 0x{zxid:x}
        Mode: {mode}
        Node count: 9
        """);

    private static ShellConnection Client(string server, string address, string session, long received) =>
        Assert.Single(ShellConnection.Parse(
            server,
            $" /{address}[1](queued=4,recved={received}{(session.Length > 0 ? $",sid={session}" : "")},lop=GETD,avglat=1,maxlat=2)"));
}

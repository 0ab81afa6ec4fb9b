using System.Text.Json;
using Quoll.Core;
using Quoll.Core.Quorum;
using Quoll.Server;
using Quoll.Tools.Findings;
using Quoll.Tools.StatusClient;
using Quoll.Tools.Survey;

namespace Quoll.Tests.Tools;

public sealed class RoomShortageTests
{
    private const long OfTls = 64 * 1024;

    private static readonly EnsembleConfig Three =
        EnsembleConfig.Parse("server.1=zk1:2888:3888\nserver.2=zk2:2888:3888\nserver.3=zk3:2888:3888")!;

    [Theory]
    [InlineData(1000, 1500, null)]
    [InlineData(1001, 1500, 1000L)]
    [InlineData(1, 2500, 0L)]
    public void The_clients_must_fit_below_maxCnxns_of_the_others(int leaving, int others, long? room)
    {
        var shortage = OfFirst(Ours(1, leaving), Ours(2, others, max: 2000), Ours(3, others, max: 2000));

        Assert.Equal(room, shortage?.Room);
    }

    [Fact]
    public void The_warning_names_the_numbers_and_the_limits()
    {
        var finding = OfFirst(Ours(1, 0, tls: 3000), Ours(2, 1500, max: 2000), Ours(3, 0, tls: 9000))!.Finding;

        Assert.Equal(Weight.Warning, finding.Weight);
        Assert.Equal(
            "Server 1 has 3000 connections, but the other servers that answer have room for only 500 more "
            + "(limited by maxCnxns and memory).",
            finding.What);
    }

    [Fact]
    public void The_memory_holds_more_plain_clients_than_TLS_clients()
    {
        SurveyedServer[] others = [Ours(2, 0, tls: 3000), Ours(3, 0, tls: 3000)];

        Assert.Equal("memory", Assert.Single(OfFirst([Ours(1, 0, tls: 3000), .. others])!.Limits));
        Assert.Null(OfFirst([Ours(1, 3000), .. others]));
        Assert.Null(OfFirst([Ours(1, 2900, tls: 100), .. others]));
    }

    [Theory]
    [InlineData(96, 0, 0)]
    [InlineData(96, 300, 2000)]
    [InlineData(96, 2000, 0)]
    [InlineData(384, 1000, 30000)]
    public void The_room_for_plain_connections_is_what_the_account_admits(int heap, int tls, int plain)
    {
        var account = Account(heap, plain, tls);
        var (room, admitted) = (account.RoomForPlain, 0L);

        for (; account.ExcessOf(MemoryPart.Connections) + MemoryAccount.OfConnection <= 0; admitted++)
        {
            // The reservations stay, as their connections would.
            var reservation = new MemoryReservation(account, MemoryPart.Connections);
            Assert.True(reservation.TryAdd(MemoryAccount.OfConnection));
            reservation.CountAsPlain();
        }

        Assert.Equal(admitted, room);
    }

    [Fact]
    public void A_server_that_does_not_report_its_limit_may_have_room_for_all()
    {
        var (first, full) = (Ours(1, 1500), Ours(2, 2000, max: 2000));

        Assert.Null(OfFirst(first, full, Apache(3, 2000)));
        Assert.Null(OfFirst(first, full));
    }

    [Fact]
    public void The_clients_of_Apaches_server_are_counted_and_a_dead_server_has_no_room()
    {
        var dead = OwnReports.InRole("zk3", 3, ServerRole.Silent);

        Assert.Equal(500, OfFirst(Apache(1, 1500), Ours(2, 1500, max: 2000), dead)!.Room);
    }

    [Fact]
    public void Doctor_names_the_worst_server_and_does_not_count_one_twice()
    {
        SurveyedServer[] servers = [Ours(1, 1400, max: 2000), Ours(2, 1500, max: 2500), Ours(3, 1900, max: 2000)];
        var unasked = OwnReports.InRole("zk3", 3, ServerRole.Silent) with { IsAsked = false };

        var worst = RoomShortage.Worst(Three, [.. servers, servers[0]])!;

        Assert.Equal((2, 1500, 700), (worst.Id, worst.Connections, worst.Room));
        Assert.Null(RoomShortage.Worst(Three, [servers[0], servers[1], unasked]));
    }

    private static RoomShortage? OfFirst(params SurveyedServer[] servers) =>
        RoomShortage.Of(1, Three, servers.ToDictionary(server => server.Id!.Value));

    private static MemoryAccount Account(int heapInMegabytes, int plain, int tls)
    {
        var account = new MemoryAccount(MemoryLimits.Of((long)heapInMegabytes << 20)) { PlainConnections = plain };
        account.Report(MemoryPart.Connections, ((long)plain * MemoryAccount.OfConnection) + (tls * OfTls));
        return account;
    }

    // A server in a container of 512 MB.
    private static SurveyedServer Ours(long id, int plain, int tls = 0, int max = 0) =>
        Reported(id, plain + tls, RoomReport.Of(Account(384, plain, tls), plain + tls, max));

    private static SurveyedServer Reported(long id, int connections, RoomReport room)
    {
        var answer = new ServerAnswer($"zk{id}", id, true, ServerRole.Follower, "") { Connections = connections };
        var report = OwnReports.Of(answer, new Dictionary<string, double>()) with { Members = $"{Three}", Room = room };
        var json = JsonSerializer.Serialize(report, SurveyJson.Default.OwnReport);
        return OwnReports.From(JsonSerializer.Deserialize(json, SurveyJson.Default.OwnReport)!);
    }

    private static SurveyedServer Apache(long id, int connections) =>
        SurveyedServer.Parse($"zk{id}", $"Connections: {connections}\nMode: follower") with { Id = id };
}

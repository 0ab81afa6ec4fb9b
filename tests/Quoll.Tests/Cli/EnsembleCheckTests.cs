using Quoll.Cli.Members;
using Quoll.Core.Quorum;
using Quoll.Tools.StatusClient;
using Quoll.Tools.Survey;

namespace Quoll.Tests.Cli;

/// <summary>Whether an ensemble is whole, as its servers answer <c>srvr</c>, and where they are asked.</summary>
public sealed class EnsembleCheckTests
{
    private static readonly SurveyedServer Leader = Server("a", "leader", 0x200000005);

    [Fact]
    public void An_ensemble_is_whole_if_one_server_leads_and_the_others_serve() =>
        Assert.Null(EnsembleCheck.Problem(
            [Leader, Server("b", "follower", 0x200000004), Server("c", "observer", 0x200000006)]));

    [Fact]
    public void A_leader_that_was_just_elected_reports_a_zxid_that_no_other_server_has() =>
        Assert.Null(EnsembleCheck.Problem([Server("a", "leader", 0x300000000), Server("b", "follower", 0x200000004)]));

    [Theory]
    [InlineData("follower", 0x400000001,
        "b is at zxid 0x400000001, in a later epoch than the leader a. "
        + "A member cannot be ahead of its leader, so check whether one of them belongs to another ensemble")]
    [InlineData("leader", 0x200000005, "a and b each claim to be the leader")]
    [InlineData(
        "standalone", 0x200000005, "b is not in an ensemble (standalone): its configuration has no server.N entries")]
    [InlineData("", 0, "b is not serving clients")]
    public void The_problem_names_the_server(string mode, long zxid, string problem) =>
        Assert.Equal(problem, EnsembleCheck.Problem([Leader, Server("b", mode, zxid)]));

    [Fact]
    public void A_silent_server_and_a_missing_leader_are_problems()
    {
        var silent = new SurveyedServer("b", Contact.Refused, "Connection refused");

        Assert.Equal("b does not answer: Connection refused", EnsembleCheck.Problem([Leader, silent]));
        Assert.Equal("no server leads the ensemble", EnsembleCheck.Problem([Server("b", "follower", 1)]));
    }

    [Theory]
    [InlineData("follower", "a", "b has a full disk")]
    [InlineData("follower", "b", null)]
    [InlineData("observer", "a", null)]
    public void A_full_voter_prevents_only_the_restarts_of_others(string mode, string restarting, string? problem)
    {
        SurveyedServer[] servers = [Leader, Server("b", $"{mode}\nDisk: full", 0x200000005)];

        Assert.Equal(problem, FaultOfOthers(servers, restarting));
        Assert.Null(EnsembleCheck.Problem(servers));
    }

    [Theory]
    [InlineData(3, "b has a full disk")]
    [InlineData(4, "b has a full disk")]
    [InlineData(5, null)]
    public void A_full_voter_prevents_no_restart_if_a_healthy_majority_remains(int voters, string? problem)
    {
        var healthy = Enumerable.Range(3, voters - 2).Select(id => Server($"{id}", "follower", 0x200000005));
        SurveyedServer[] servers = [Leader, Server("b", "follower\nDisk: full", 0x200000005), .. healthy];

        Assert.Equal(problem, FaultOfOthers(servers, "a"));
    }

    [Theory]
    [InlineData("zk1:2888:3888;2181", "zk1:2181")]
    [InlineData("zk1:2888:3888;0.0.0.0:2181", "zk1:2181")]
    [InlineData("[fd00::1]:2888:3888;2181", "[fd00::1]:2181")]
    [InlineData("zk1:2888:3888;10.0.0.1:2181", "10.0.0.1:2181")]
    [InlineData("127.0.0.1:2888:3888;127.0.0.1:2181", "127.0.0.1:2181")]
    [InlineData("zk1:2888:3888;127.0.0.1:2181", null)]
    [InlineData("zk1:2888:3888", null)]
    [InlineData("zk9:2888:3888", "zk9:2199")]
    public void A_member_is_asked_at_its_address_for_clients(string line, string? expected)
    {
        var member = Member.Parse(1, line, out _)!;

        Assert.Equal(
            expected, ClientAddresses.Stated(member, [member], ["zk1:2181", "zk1:2182", "zk9:2199"], isTls: false));
    }

    [Theory]
    [InlineData(3, "group.1=1:2:3\nweight.1=1\nweight.2=1\nweight.3=3", null)]
    [InlineData(5, "group.1=1:2:3:4:5\nweight.2=3", "b has a full disk")]
    public void Weights_decide_whether_a_healthy_quorum_remains(int voters, string weights, string? problem)
    {
        var healthy = Enumerable.Range(3, voters - 2).Select(id => Server($"{id}", "follower", 0x200000005));
        SurveyedServer[] servers = [Leader, Server("b", "follower\nDisk: full", 0x200000005), .. healthy];

        Assert.Equal(problem, FaultOfOthers(servers, "a", weights));
    }

    private static string? FaultOfOthers(SurveyedServer[] servers, string restarting, params string[] weights)
    {
        var members = servers.Index().ToDictionary(each => each.Index + 1L, each => each.Item);
        var lines = members.Select(each =>
            $"server.{each.Key}=zk{each.Key}:2888:3888{(each.Value.Role == ServerRole.Observer ? ":observer" : "")}");
        var list = EnsembleConfig.Parse(string.Join('\n', lines.Concat(weights)))!;
        return EnsembleCheck.FaultOfOthers(list, members, restarting);
    }

    private static SurveyedServer Server(string name, string mode, long zxid) => SurveyedServer.Parse(
        name, mode.Length == 0 ? "This ZooKeeper instance is not currently serving requests" : $"Zxid: 0x{zxid:x}\nMode: {mode}");
}

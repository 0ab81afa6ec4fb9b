using System.Text.Json;
using Quoll.Admin.Shapes;
using Quoll.Cli;
using Quoll.Cli.Members;
using Quoll.Core.Quorum;
using Quoll.Tools.Findings;
using Quoll.Tools.StatusClient;
using Quoll.Tools.Survey;

namespace Quoll.Tests.Admin;

public class OverviewTests
{
    private static readonly EnsembleConfig Three = EnsembleConfig.Parse(
        "server.1=zk1:2888:3888\nserver.2=zk2:2888:3888\nserver.3=zk3:2888:3888\nversion=0")!;

    [Theory]
    [InlineData("leader follower follower", "ok Serving with a quorum, and can lose one more server.")]
    [InlineData("leader follower silent", "warn Serving. If one more voter fails, the quorum is lost.")]
    [InlineData(
        "silent follower follower", "warn The leader is not reachable from here. Other servers still follow it.")]
    [InlineData("none silent silent", "fault No quorum, so clients are not served. 1 of 3 voters answered.")]
    [InlineData("leader follower follower follower follower", "ok Serving with a quorum, and can lose 2 more servers.")]
    [InlineData(
        "leader silent silent",
        "fault A server reports a quorum, but too few voters are reachable from here to confirm it.")]
    [InlineData("silent silent silent", "fault None of these servers has reported its state.")]
    [InlineData("leader follower standalone", "fault These servers are not one ensemble: at least one is standalone.")]
    [InlineData(
        "leader follower leader",
        "fault 2 servers claim to be the leader. "
        + "If this continues, they have different ensemble configurations, and their data diverges.")]
    public void A_sentence_says_whether_the_ensemble_works(string roles, string expected)
    {
        var servers = roles.Split(' ').Select(role => Enum.Parse<ServerRole>(role, ignoreCase: true))
            .Select((role, place) => Tools.OwnReports.InRole($"zk{place + 1}:2181", place + 1, role))
            .ToList();
        var lines = string.Concat(servers.Select(server => $"server.{server.Id}=zk{server.Id}:2888:3888:participant\n"));
        var headline = Headline.Of(servers, EnsembleConfig.Parse(lines + "version=0"));
        var json = JsonSerializer.SerializeToNode(headline, ApiJson.Default.Headline)!;
        Assert.Equal(expected, $"{json["weight"]} {json["text"]}");
        Assert.Equal(roles == "leader silent silent", headline.IsUnconfirmed);
    }

    [Theory]
    [InlineData("Lease: ended", "answers no requests, because it has lost contact with the quorum")]
    [InlineData("Disk: full", "has a full disk")]
    [InlineData("Disk: hangs", "acknowledges no writes, because its disk hangs")]
    public void A_server_without_a_lease_or_a_working_disk_is_not_called_healthy(string line, string trouble)
    {
        var server = SurveyedServer.Parse("zk1:2181", $"Mode: follower\n{line}\n");

        Assert.Equal(new Headline(Weight.Warning, $"zk1:2181 {trouble}."), Headline.Of([server], null));
    }

    [Fact]
    public void A_dead_server_is_a_warning_also_beside_one_that_cannot_be_asked()
    {
        SurveyedServer[] servers =
        [
            Tools.OwnReports.InRole("zk1:2181", 1, ServerRole.Follower),
            new("zk2:2181", Contact.Late) { Id = 2, IsAsked = false },
            new("zk3:2181", Contact.Unreached) { Id = 3 },
        ];

        Assert.Equal(Weight.Warning, Headline.Of(servers, Three).Weight);
    }

    [Theory]
    [InlineData(false, "The ensemble has no leader.")]
    [InlineData(true, "No server that answers is the leader. zk3:2181 does not answer: late.")]
    public void Only_the_answers_of_all_members_show_that_none_leads(bool isLate, string expected)
    {
        var members = Three.Members.Keys.ToDictionary(id => id, id => SurveyedServer.Parse($"zk{id}:2181", "no role"));
        if (isLate)
            members[3] = new("zk3:2181", Contact.Late, "late");

        Assert.Equal(expected, Assert.Throws<ShellException>(() => LeaderCommand.LeaderIn(members, Three)).Message);
    }

    [Fact]
    public void A_conflict_says_which_side_was_restored()
    {
        var restored = new DateTimeOffset(2027, 1, 9, 14, 5, 0, TimeSpan.Zero);
        var epoch = (long)(restored - new DateTimeOffset(2026, 1, 1, 0, 0, 0, TimeSpan.Zero)).TotalSeconds;
        var state = new EnsembleState([
            SurveyedServer.Parse("zk1:2181", $"Mode: leader\nZxid: 0x{epoch + 2:x}00000007"),
            SurveyedServer.Parse("zk2:2181", "Conflict: it stays out\nZxid: 0x500000009"),
        ]);

        Assert.StartsWith(
            "The data of zk1:2181 was restored at about 2027-01-09 14:05 UTC. The data of zk2:2181 shows no restore.",
            Assert.Single(state.Findings).Finding.Advice, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("client")]
    [InlineData("quorum")]
    public void An_unusable_certificate_is_a_finding_at_each_port(string port) => Assert.Equal(
        "unusable-certificate",
        Assert.Single(NumberRules.Judge("zk1", new([($"zk_{port}_certificate_faults", 1.0)]))).Code);

    [Fact]
    public void Servers_that_cannot_be_asked_are_no_fault()
    {
        SurveyedServer[] servers =
        [
            Tools.OwnReports.InRole("zk1:2181", 1, ServerRole.Leader),
            new("server 2", Contact.Refused) { Id = 2, IsAsked = false },
        ];
        var list = EnsembleConfig.Parse("server.1=zk1:2888:3888:participant\nserver.2=zk2:2888:3888:participant\nversion=0");
        Assert.Equal(
            new Headline(
                Weight.Good, "Serving with a quorum. Not all members can be queried, so this view is partial."),
            Headline.Of(servers, list));
    }

    [Fact]
    public void A_server_alone_says_so()
    {
        var headline = Headline.Of([SurveyedServer.Parse("localhost:2181", "Mode: standalone")], null);
        Assert.Equal("Serving as a single server, without fault tolerance.", headline.Text);
    }
}

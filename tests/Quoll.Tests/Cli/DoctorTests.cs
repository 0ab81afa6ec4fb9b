using System.Net;
using Quoll.Admin.Http;
using Quoll.Cli.Doctor;
using Quoll.Core.Quorum;
using Quoll.Server.Config;
using Quoll.Tools.Findings;
using Quoll.Tools.StatusClient;
using Quoll.Tools.Survey;

namespace Quoll.Tests.Cli;

public class DoctorTests
{
    [Fact]
    public void Usual_numbers_are_no_finding() => Assert.Empty(Judge("""
        zk_version	3.9.5-quoll-0.1.0, built on 2026-12-20 21:44 UTC
        zk_avg_latency	0.5
        zk_outstanding_requests	3
        zk_open_file_descriptor_count	145
        zk_max_file_descriptor_count	20000
        """));

    [Fact]
    public void An_unknown_limit_of_open_files_is_no_finding() =>
        Assert.Empty(Judge("zk_open_file_descriptor_count\t145\nzk_max_file_descriptor_count\t-1"));

    [Theory]
    [InlineData("zk_log_disk_full\t1", "fault    zk1:2181 has a full disk.")]
    [InlineData(
        "zk_lease_ended\t1", "fault    zk1:2181 answers no requests, because it has lost contact with the quorum.")]
    [InlineData(
        "zk_slowest_learner_lag\t26000",
        "warning  zk1:2181: one of its followers or observers is 26000 ms behind, and serves stale data.")]
    [InlineData("zk_log_disk_waits_ms\t7000", "fault    zk1:2181 acknowledges no writes, because its disk hangs.")]
    [InlineData(
        "zk_digest_mismatches_count\t2",
        "warning  zk1:2181: its data did not match the leader's (digest mismatches: 2).")]
    [InlineData("zk_tree_size_bytes\t9437184\nzk_tree_size_limit_bytes\t10485760", "warning  zk1:2181: the tree")]
    [InlineData("zk_disk_free_bytes\t104857600\nzk_disk_size_bytes\t10737418240", "warning  The disk of zk1:2181 has only 100 MB left")]
    [InlineData("zk_connection_rejected\t7", "warning  zk1:2181: refused connections: 7.")]
    [InlineData(
        "zk_connection_rejected\t7\nseconds_since_refusal\t3600",
        "warning  zk1:2181: refused connections: 7 in all, the last 60 min ago.")]
    [InlineData(
        "zk_open_file_descriptor_count\t900\nzk_max_file_descriptor_count\t1000",
        "warning  zk1:2181: 900 of 1000 file descriptors are in use.")]
    public void Unusual_numbers_are_explained(string numbers, string what)
    {
        var finding = Assert.Single(Judge(numbers));
        Assert.StartsWith(what, finding.ToString(), StringComparison.Ordinal);
        Assert.NotEmpty(finding.Advice);
    }

    [Theory]
    [InlineData("zk_connection_rejected\t0"), InlineData("zk_connection_rejected\t7\nseconds_since_refusal\t3601")]
    public void An_hour_without_refusals_is_no_finding(string numbers) => Assert.Empty(Judge(numbers));

    [Theory]
    [InlineData("latency", true, "its latest requests took 150.25 ms on average.")]
    [InlineData("latency", false, "its requests took 150.25 ms on average, perhaps counted since its start.")]
    [InlineData("fsynctime", true, "a write takes 150.25 ms to reach its disk.")]
    [InlineData(
        "fsynctime", false, "a write took 150.25 ms on average to reach its disk, perhaps counted since its start.")]
    public void Only_an_average_in_a_servers_own_report_is_called_recent(string key, bool isOwnReport, string what)
    {
        var answer = new ServerAnswer("zk1", null, false, ServerRole.Standalone, "");
        var numbers = new MonitorNumbers([($"zk_avg_{key}", 150.25)]);
        var server = isOwnReport
            ? Tools.OwnReports.From(Tools.OwnReports.Of(answer, numbers.All))
            : SurveyedServer.Parse("zk1", "Mode: standalone") with { Numbers = numbers };

        Assert.Equal($"zk1: {what}", Assert.Single(new EnsembleState([server]).Findings).Finding.What);
    }

    [Fact]
    public void The_end_of_an_epoch_is_foretold()
    {
        Assert.Null(NumberRules.JudgeZxid("zk1:2181", "0x7f0000000"));
        var finding = NumberRules.JudgeZxid("zk1:2181", "0x7ffffff00")!;
        Assert.StartsWith(
            "zk1:2181: the zxid counter overflows after 255 more transactions", finding.What, StringComparison.Ordinal);
    }

    [Fact]
    public void A_missing_directory_is_a_warning_and_a_used_one_is_measured()
    {
        var there = Directory.CreateTempSubdirectory("quoll-doctor-");
        try
        {
            var missing = Path.Combine(there.FullName, "missing");
            var findings = MachineChecks.CheckDirectories(new StorageSettings { DataDir = missing, LogDir = there.FullName }).ToList();
            Assert.Equal($"{missing} does not exist.", findings[0].What);
            Assert.StartsWith($"A write to {there.FullName} takes ", findings[^1].What, StringComparison.Ordinal);
            Assert.Empty(there.GetFileSystemInfos());
        }
        finally
        {
            there.Delete(recursive: true);
        }
    }

    [Fact]
    public void A_slow_answer_is_no_reason_to_open_the_metrics_to_everybody()
    {
        const string Refusal = "it accepted the connection, but timed out after 2 s";

        var finding = Assert.Single(ServerChecks.Unchecked([Member(1, ServerRole.Leader) with { Refusal = Refusal }]));

        Assert.DoesNotContain("whitelist", $"{finding}", StringComparison.Ordinal);
        Assert.Contains("--timeout", $"{finding}", StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false, false, true), InlineData(true, true, true), InlineData(true, false, false)]
    public void Metrics_that_a_secured_server_refuses_are_skipped_in_one_line(
        bool allowsPlain, bool isNear, bool isSkipped)
    {
        var admin = new AdminSettings { Console = ConsoleMode.Local };
        var http = admin.Http with { IsOn = true, AllowsPlain = allowsPlain };
        var config = new ServerConfig { Admin = admin with { Http = http } };
        var caller = new Caller(IPEndPoint.Parse("10.0.0.2:40000"), []) { To = IPEndPoint.Parse("10.0.0.1:2181") };
        var facts = new Facts(config, caller) { HasRequiredLogin = true, IsMember = isNear };
        var refusal = Rights.WhyRefused(Clearance.View, facts)!.Message;

        var findings = ServerChecks.Unchecked(
            [.. Enumerable.Range(1, 3).Select(id => Member(id, ServerRole.Follower) with { Refusal = refusal })]);

        if (isSkipped)
            Assert.Matches("^ok +Not checked: the metrics of zk1, zk2, zk3", $"{Assert.Single(findings)}");
        else
            Assert.Equal(3, findings.Count(finding => finding.Advice.StartsWith("Add mntr", StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData(1, "", "More than half of the voters must run")]
    [InlineData(2, "", "Enough voters run, but they have no leader.")]
    [InlineData(2, "\ngroup.1=1:2:3\nweight.3=5", "More than half of the voters must run")]
    public void Without_a_leader_the_advice_depends_on_who_answers(int running, string groups, string advice)
    {
        var ids = Enumerable.Range(1, 3).ToList();
        var lines = string.Join('\n', ids.Select(id => $"server.{id}=zk{id}:2888:3888"));
        var ensemble = EnsembleConfig.Parse(lines + groups);
        var servers = ids.ConvertAll(id => Member(id, id <= running ? ServerRole.None : ServerRole.Silent));

        var finding = Assert.Single(ServerChecks.OfHeadline(new EnsembleState(servers, ensemble: ensemble)));

        Assert.StartsWith(advice, finding.Advice, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("Mode: follower\nDisk: full")]
    [InlineData("not currently serving requests\nDisk: full")]
    public void A_full_disk_is_a_fault_also_if_the_server_reports_no_metrics(string srvr)
    {
        var (_, finding) = Assert.Single(new EnsembleState([SurveyedServer.Parse("zk1", srvr)]).Findings);

        Assert.Equal(("full-disk", Weight.Fault), (finding.Code, finding.Weight));
        Assert.StartsWith("Free some disk space.", finding.Advice, StringComparison.Ordinal);
    }

    // A proxy without a server closes the connection, and a server with a wrong trust store refuses everyone.
    [Theory]
    [InlineData(nameof(Contact.Closed))]
    [InlineData(nameof(Contact.Rejected))]
    public async Task A_voter_that_cannot_be_asked_and_does_not_follow_the_leader_is_a_fault(string contact)
    {
        var members = string.Join('\n', Enumerable.Range(1, 3).Select(id => $"server.{id}=zk{id}:2888:3888;2181"));
        var own = new ServerAnswer("zk1:2181", 1, false, ServerRole.Leader, "");
        var report = Tools.OwnReports.Of(own, new Dictionary<string, double>());
        var leader = Tools.OwnReports.From(report with { Members = members, Learners = [2] });
        var questions = new ServerQuestions(new FourLetterWord(Tls: null))
        {
            Send = (_, _, _) => Task.FromResult(new WordAnswer(Enum.Parse<Contact>(contact), null, "it hangs up")),
        };
        var route = new MemberRoute(new ClientAddresses(leader.Ensemble!, usesTls: false, 2181), questions);

        var state = await new EnsembleSurvey(leader.Ensemble!, _ => route, Task.FromResult)
            .CompleteAsync([leader], TestContext.Current.CancellationToken);

        Assert.Equal("Serving. If one more voter fails, the quorum is lost.", state.Headline.Text);
        var (server, finding) = Assert.Single(state.Findings);
        Assert.Equal(("zk3:2181", Weight.Fault), (server, finding.Weight));
        Assert.DoesNotContain("start it", finding.Advice, StringComparison.Ordinal);
    }

    [Fact]
    public void A_follower_that_is_no_member_is_a_warning()
    {
        var own = new ServerAnswer("zk1", 1, false, ServerRole.Leader, "");
        var report = Tools.OwnReports.Of(own, new Dictionary<string, double>()) with
        {
            Members = "server.1=zk1:2888:3888\nserver.2=zk2:2888:3888",
            Learners = [2, 3],
        };

        var (_, finding) = Assert.Single(new EnsembleState([Tools.OwnReports.From(report)]).Findings);

        Assert.Equal(("no-member", Weight.Warning), (finding.Code, finding.Weight));
        Assert.StartsWith("Server 3 follows zk1", finding.What, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("clientPort=8080", true)]
    [InlineData("clientPort=2181 admin.serverPort=2181", true)]
    [InlineData("clientPort=8080 admin.enableServer=false", false)]
    [InlineData("clientPort=8080 clientPortAddress=127.0.0.2 admin.serverAddress=127.0.0.1", false)]
    [InlineData("clientPort=2181", false)]
    public void An_admin_port_that_is_also_a_client_port_is_a_fault(string lines, bool isFault)
    {
        var settings = lines.Split(' ').Select(line => line.Split('='))
            .Select(pair => KeyValuePair.Create(pair[0], pair[1]));
        var config = new ConfigSource(null, [.. settings], _ => null).Read().Config!;

        Assert.Equal(
            isFault ? [("admin-port-taken", Weight.Fault)] : [],
            SetupAdvice.OfKeys(config).Select(finding => (finding.Code, finding.Weight)));
    }

    [Fact]
    public void The_alerts_have_the_same_limits()
    {
        var alerts = File.ReadAllText(Path.Combine(SourceRoot.Directory, "monitoring/alerts.yml"));

        Assert.Contains($"outstanding_requests > {NumberRules.MaxOutstanding}\n", alerts, StringComparison.Ordinal);
        Assert.Contains($"quoll_disk_free_bytes < {NumberRules.MinFreeSpace:0e0} ", alerts, StringComparison.Ordinal);
        Assert.Contains($">= {NumberRules.MinFreeShare} * quoll_disk_size_bytes", alerts, StringComparison.Ordinal);
    }

    private static SurveyedServer Member(int id, ServerRole role) => Tools.OwnReports.InRole($"zk{id}", id, role);

    private static IEnumerable<Finding> Judge(string answer)
    {
        var server = SurveyedServer.Parse("zk1:2181", "Mode: leader") with { Numbers = MonitorNumbers.Parse(answer) };
        return new EnsembleState([server]).Findings.Select(each => each.Finding);
    }
}

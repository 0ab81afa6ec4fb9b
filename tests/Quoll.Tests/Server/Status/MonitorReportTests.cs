using Microsoft.Extensions.Logging.Abstractions;
using Quoll.Core;
using Quoll.Protocol;
using Quoll.Server.Config;
using Quoll.Server.Host;
using Quoll.Server.Status;
using Quoll.Tests.Core;
using Quoll.Tests.Core.Zab;

namespace Quoll.Tests.Server.Status;

/// <summary>The keys of <c>mntr</c>, and the names for Prometheus.</summary>
public sealed class MonitorReportTests
{
    [Fact]
    public void The_name_of_a_znode_cannot_break_a_line_of_mntr()
    {
        using var server = new SteppedServer(SteppedServer.Options(1, SteppedServer.Config(1)));
        var counters = new ServerCounters();
        counters.AddQuotaRefusal("/my app\n/a");
        var readings = Read(server, counters);

        var lines = MonitorReport.Render(MonitorReport.Flatten(readings)).TrimEnd('\n').Split('\n');
        var labels = readings.Select(reading => reading.Label);

        Assert.All(lines, line => Assert.Matches("^zk_[a-z0-9_]+\t", line));
        Assert.Contains("zk_my_app__quota_exceeded_error_per_namespace\t1", lines);
        Assert.Contains("my app\n", labels);
    }

    [Theory]
    [InlineData("/team:a", "zk_team_a_")]
    [InlineData("/team-a.b", "zk_team-a.b_")]
    [InlineData("/.hidden", "zk__hidden_")]
    public void A_refusal_by_a_quota_counts_under_the_whole_name_of_its_znode(string path, string prefix)
    {
        using var server = new SteppedServer(SteppedServer.Options(1, SteppedServer.Config(1)));
        var context = new ServerContext(new ServerConfig(), NullLoggerFactory.Instance);
        var driver = new PeerDriver(new PeerOptions { EnforceQuota = true });
        var client = driver.Connect();
        client.Do(Ask.Create(path));
        client.Do(Ask.Create($"/zookeeper/quota{path}"));
        client.Do(Ask.Create($"/zookeeper/quota{path}/zookeeper_limits", "count=-1,bytes=-1=;countHardLimit=1"));
        client.Do(Ask.Create($"/zookeeper/quota{path}/zookeeper_stats", "count=0,bytes=0"));
        Assert.Equal(ErrorCode.QuotaExceeded, client.ErrorOf(Ask.Create($"{path}/more")));

        driver.Notices.ForEach(context.OnNotice);

        var report = MonitorReport.Render(MonitorReport.Flatten(Read(server, context.Counters)));
        Assert.Contains($"{prefix}quota_exceeded_error_per_namespace\t1", report.Split('\n'));
    }

    [Fact]
    public void The_configuration_knows_each_word_that_the_server_answers() => Assert.Equal(FourLetterWords.Names, WordNames.All);

    private static Reading[] Read(SteppedServer server, ServerCounters counters)
    {
        var about = server.Peer.Introspection;
        var status = new ServerStatus(about, counters);
        return MetricTable.ReadOnTurn(new TurnSource(about, status, counters, new QuorumSettings()));
    }
}

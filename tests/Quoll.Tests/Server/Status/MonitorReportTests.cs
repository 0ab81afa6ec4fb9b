using Microsoft.Extensions.Logging.Abstractions;
using Quoll.Core;
using Quoll.Protocol;
using Quoll.Server.Config;
using Quoll.Server.Host;
using Quoll.Server.Status;
using Quoll.Tests.Core;

namespace Quoll.Tests.Server.Status;

/// <summary>The keys of <c>mntr</c>, and the names for Prometheus.</summary>
public sealed class MonitorReportTests
{
    [Fact]
    public void The_name_of_a_znode_cannot_break_a_line_of_mntr()
    {
        var counters = new ServerCounters();
        counters.AddQuotaRefusal("/my app\n/a");
        var readings = Read(new PeerDriver(), counters);

        var lines = MonitorReport.Render(MonitorReport.Flatten(readings)).TrimEnd('\n').Split('\n');
        var labels = readings.Select(reading => reading.Label);

        Assert.All(lines, line => Assert.Matches("^zk_[A-Za-z0-9_]+\t", line));
        Assert.Contains("zk_my_x0020_app_x000A__quota_exceeded_error_per_namespace\t1", lines);
        Assert.Contains("my app\n", labels);
    }

    [Theory]
    [InlineData("/team:a", "zk_team_x003A_a_")]
    [InlineData("/team-a.b", "zk_team-a.b_")]
    [InlineData("/.hidden", "zk__x002E_hidden_")]
    public void A_refusal_by_a_quota_counts_under_the_whole_name_of_its_znode(string path, string prefix)
    {
        var context = new ServerContext(new ServerConfig(), NullLoggerFactory.Instance);
        var driver = new PeerDriver(new PeerOptions { EnforceQuota = true });
        var client = driver.Connect();
        client.Do(Ask.Create(path));
        client.Do(Ask.Create($"/zookeeper/quota{path}"));
        client.Do(Ask.Create($"/zookeeper/quota{path}/zookeeper_limits", "count=-1,bytes=-1=;countHardLimit=1"));
        client.Do(Ask.Create($"/zookeeper/quota{path}/zookeeper_stats", "count=0,bytes=0"));
        Assert.Equal(ErrorCode.QuotaExceeded, client.ErrorOf(Ask.Create($"{path}/more")));

        driver.Notices.ForEach(context.OnNotice);

        var report = MonitorReport.Render(MonitorReport.Flatten(Read(driver, context.Counters)));
        Assert.Contains($"{prefix}quota_exceeded_error_per_namespace\t1", report.Split('\n'));
    }

    [Fact]
    public void Different_names_never_share_a_key()
    {
        string[] parts = ["", "_", ":", " ", ".", "-", "ä", "ö", "x003A", "_x003A_", "_x002E_", "other", "hidden"];
        var names = from a in parts from b in parts from c in parts select a + b + c;
        var metric = new Metric("count", MetricKind.Counter, "", "");
        var labels = names.Union([NamespaceLabels.Other, NamespaceLabels.Hidden]);

        var keys = MonitorReport.Flatten(labels.Select(label => new Reading(metric, label)))
            .Select(reading => reading.Metric.Name).ToList();

        Assert.Equal(keys.Count, keys.Distinct().Count());
        Assert.All(keys, key => Assert.Matches("^[A-Za-z0-9_][A-Za-z0-9_.-]*$", key));
    }

    [Fact]
    public void The_configuration_knows_each_word_that_the_server_answers() => Assert.Equal(FourLetterWords.Names, WordNames.All);

    private static Reading[] Read(PeerDriver server, ServerCounters counters)
    {
        var about = server.Peer.Introspection;
        var status = new ServerStatus(about, counters);
        return MetricTable.ReadOnTurn(new TurnSource(about, status, counters, new ServerConfig()));
    }
}

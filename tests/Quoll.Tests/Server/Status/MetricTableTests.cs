using System.Text.RegularExpressions;
using Quoll.Server.Status;

namespace Quoll.Tests.Server.Status;

public sealed class MetricTableTests
{
    [Fact]
    public void Each_name_is_there_once() => Assert.Distinct(MetricTable.All.Select(metric => metric.Name));

    [Fact]
    public void The_console_and_the_tools_read_only_keys_that_the_table_has()
    {
        var readings = MetricTable.All.Where(metric => metric.InMntr).Select(metric => new Reading(metric));
        var keys = MonitorReport.Flatten(readings).Select(reading => reading.Metric.Name).ToHashSet();
        var quoted = new Regex("\"zk_([a-z_]+)\"");
        Repository.AssertNone(
            from file in Repository.CodeBelow("src")
            from match in quoted.Matches(file.Text)
            where !keys.Contains(match.Groups[1].Value)
            select $"{file.Path}: {match.Value}");
    }
}

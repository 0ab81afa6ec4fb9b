using System.Text.RegularExpressions;
using Quoll.Server.Status;

namespace Quoll.Tests.Server.Status;

/// <summary>To update the page, run these tests with <c>QUOLL_ACCEPT_METRICS=1</c> and commit it.</summary>
public sealed class MetricTableTests
{
    private const string Head = "| metric | kind | unit | in `mntr` | meaning |\n|---|---|---|---|---|\n";

    [Fact]
    public void Each_name_is_there_once() => Assert.Distinct(MetricTable.All.Select(metric => metric.Name));

    [Fact]
    public void The_page_ends_with_the_table()
    {
        var path = Repository.FullPath("docs/reference/metrics.md");
        var page = File.ReadAllText(path).ReplaceLineEndings("\n");
        var prose = page[..page.IndexOf(Head, StringComparison.Ordinal)];
        var expected = prose + Head + string.Concat(MetricTable.All.Select(RowOf));

        if (Environment.GetEnvironmentVariable("QUOLL_ACCEPT_METRICS") == "1")
            File.WriteAllText(path, expected);
        else
            Assert.Equal(expected, page);
    }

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

    private static string RowOf(Metric metric)
    {
        var (kind, inMntr) = (metric.Kind.ToString().ToLowerInvariant(), metric.InMntr ? "yes" : "no");
        return $"| `{metric.Name}` | {kind} | {metric.Unit} | {inMntr} | {metric.Help} |\n";
    }
}

using Quoll.Cli.Doctor;
using Quoll.Tools.Findings;
using Quoll.Tools.StatusClient;
using Quoll.Tools.Survey;

namespace Quoll.Tests.Cli;

public sealed class LeakChecksTests
{
    private static readonly ServerAnswer Server = new("zk1:2181", 1, false, ServerRole.Follower, "");

    [Theory]
    [InlineData(new[] { 99_999, 99_999 }, new int[0])]
    [InlineData(new[] { 7, 100_000 }, new[] { 1 })]
    [InlineData(new[] { 100_000, 400_000, 200_000, 300_000 }, new[] { 1, 3, 2 })]
    public void The_clients_with_most_watches_are_named_if_they_have_very_many(int[] watches, int[] named)
    {
        var lines = watches.Select((count, id) => $" /10.0.0.7:{id}[1](queued=0,sid=0x{id},rate=0,watches={count})");

        var findings = LeakChecks.OfWatches(With(watches: 5_000_000, connections: 90), lines);

        Assert.Equal(
            named.Select(id => $"zk1:2181: the client 10.0.0.7:{id} (session 0x{id}) has {watches[id]} watches."),
            findings.Select(finding => finding.What));
    }

    [Theory]
    [InlineData(999_999, 10, false)]
    [InlineData(1_000_000, 5_000, true)]
    [InlineData(300_000, 3, true)]
    public void Without_a_list_of_clients_the_sum_or_the_average_must_be_high(int watches, int connections, bool warns)
    {
        var findings = LeakChecks.OfWatches(With(watches, connections), null);

        Assert.Equal(warns ? 1 : 0, findings.Count(finding => finding.Weight == Weight.Warning));
    }

    [Fact]
    public void An_older_server_does_not_hide_what_a_newer_one_finds_in_the_tree()
    {
        var finding = Finding.Warn(FindingKind.ManyChildren, "/tasks has too many children.", "");
        var state = new EnsembleState([Reporting(), Reporting(finding), Reporting(finding)]);

        Assert.Equal(finding, Assert.Single(state.Findings).Finding);

        static SurveyedServer Reporting(params Finding[] ofTree) =>
            Tools.OwnReports.From(Tools.OwnReports.Of(Server, new Dictionary<string, double>(), ofTree));
    }

    private static SurveyedServer With(int watches, int connections) => Tools.OwnReports.From(Tools.OwnReports.Of(
        Server with { Watches = watches, Connections = connections }, new Dictionary<string, double>()));
}

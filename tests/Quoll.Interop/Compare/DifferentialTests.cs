using Quoll.Differential;
using Quoll.Interop.Servers;
using ServerKind = Quoll.Differential.Comparing.ServerKind;

namespace Quoll.Interop.Compare;

/// <summary>Part of the differential run: sends the same bytes to Apache's server and to Quoll, and compares the replies.</summary>
[Trait("server", "Quoll")]
public sealed class DifferentialTests
{
    // Each server would delete empty containers at its own time, and the zxids would then differ.
    private const string KeepContainers = "znode.container.checkIntervalMs=86400000";

    // Apache's server reads that setting only from a system property.
    private static readonly Dictionary<string, string> Flags = new() { ["JAVA_TOOL_OPTIONS"] = $"-D{KeepContainers}" };

    // The range of timeouts lets some sessions expire while the run waits, and others live for a whole sequence.
    private static readonly string[] Settings =
        ["tickTime=100", "minSessionTimeout=200", "maxSessionTimeout=40000", "forceSync=no", KeepContainers];

    [Theory]
    [InlineData(101, false)]
    [InlineData(202, true)]
    public async Task Quoll_answers_as_Apaches_server_does(int seed, bool pipeline)
    {
        await using var apache = await ServerProcess.StartAsync(Servers.ServerKind.Apache, Flags, Settings);
        await using var quoll = await ServerProcess.StartAsync(Servers.ServerKind.Quoll, Settings);
        var options = new DifferentialOptions(EndPointOf(apache), EndPointOf(quoll))
        {
            LeftIs = ApacheRelease.Is39 ? ServerKind.Apache39 : ServerKind.Apache38,
            RightIs = ServerKind.Quoll,
            Seed = seed,
            Sequences = ApacheRelease.Is39 ? 500 : 60,
            Pipeline = pipeline,
            Expire = true,
        };

        var report = await DifferentialRun.RunAsync(options, TestContext.Current.CancellationToken);

        Assert.True(report.Differences.Count == 0, string.Join('\n', report.Differences));
    }

    [Fact]
    public async Task The_tests_run_the_release_of_Apache_that_their_tier_names()
    {
        await using var apache = await ServerProcess.StartAsync(Servers.ServerKind.Apache, Settings);

        var status = await apache.AskAsync("srvr");

        Assert.StartsWith($"Zookeeper version: {ApacheRelease.Version}", status, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_single_wrong_bit_is_reported_with_the_seed_and_the_shortest_sequence_that_shows_it()
    {
        const int Sync = 9;
        await using var right = await ServerProcess.StartAsync(Servers.ServerKind.Quoll, Settings);
        await using var wrong = await ServerProcess.StartAsync(Servers.ServerKind.Quoll, Settings);
        var options = new DifferentialOptions(EndPointOf(right), EndPointOf(wrong))
        {
            LeftIs = ServerKind.Quoll,
            RightIs = ServerKind.Quoll,
            Seed = 404,
            Sequences = 50,
            CorruptRepliesTo = Sync,
        };

        var report = await DifferentialRun.RunAsync(options, TestContext.Current.CancellationToken);

        var told = Assert.Single(report.Differences);
        Assert.Contains("of seed 404", told, StringComparison.Ordinal);
        Assert.Contains("--seed 404 --first ", told, StringComparison.Ordinal);
        Assert.Contains("the shortest found (2 ops", told, StringComparison.Ordinal);
    }

    private static Endpoint EndPointOf(ServerProcess server) => new("127.0.0.1", server.Port);
}

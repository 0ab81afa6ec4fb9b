using System.CommandLine;
using System.Globalization;
using System.Numerics;
using System.Text.Json.Nodes;
using Quoll.Protocol;

namespace Quoll.Cli.Bench;

/// <summary><c>quoll bench</c>: measures the throughput and the latency of servers.</summary>
internal static class BenchCommand
{
    private static readonly double[] Percents = [50, 90, 99, 99.9, 99.99];

    public static Command Create(ShellContext shell)
    {
        var operations = new Argument<BenchOperation[]>("operation")
        {
            Arity = ArgumentArity.ZeroOrMore,
            Description = "get, set, create or mixed; all of them by default.",
            HelpName = "get|set|create|mixed",
        };
        var sessions = ShellCommands.Number("--sessions", "Number of sessions, each with its own connection.", 8);
        var outstanding = ShellCommands.Number("--outstanding", "Concurrent requests of each session when throughput is measured.", 64);
        var seconds = ShellCommands.Number("--seconds",
            "Duration of each measurement, in seconds. A warm-up adds 10%.", 10);
        var znodes = ShellCommands.Number("--znodes", "Number of znodes to read and set.", 1000);
        var size = SizeOption.Create("--size", "Size of the data in each znode.");
        size.DefaultValueFactory = _ => 100;
        var writes = ShellCommands.Number("--writes", "Percentage of writes (set) in the mixed workload.", 10);
        var rate = ShellCommands.Value<double?>(
            "--rate", "Requests per second when latency is measured; by default half of the measured throughput.", "requests");
        var path = new Option<string>("--path") { Description = "Parent of the temporary znodes.", DefaultValueFactory = _ => "/" };
        var help = "Measure the maximum throughput, and the latency at a fixed request rate.\n"
            + "quoll bench get set --server zk1:2181,zk2:2181 --seconds 30 -o json";
        return shell.Define("bench", help, async invocation =>
        {
            var plan = new BenchPlan(
                Within(invocation, sessions, 1, 10_000), Within(invocation, outstanding, 1, 10_000),
                TimeSpan.FromSeconds(Within(invocation, seconds, 1, 86_400)), invocation.Get(rate))
            {
                Znodes = Within(invocation, znodes, 1, 10_000_000),
                Size = Within(invocation, size, 0, 1_000_000),
                Writes = Within(invocation, writes, 0, 100),
            };
            if (plan.Rate is <= 0 or > 10_000_000)
                throw new UsageException("--rate must be greater than 0 and at most 10000000.");
            var options = shell.Settings.Client(invocation.Parsed);
            invocation.Console.Progress("connecting, and creating znodes");
            await using var target = await BenchTarget.OpenAsync(options, plan, invocation.Get(path)!, invocation.Stop);
            var wanted = invocation.Get(operations) is { Length: > 0 } given ? given : Enum.GetValues<BenchOperation>();
            foreach (var operation in wanted)
                await MeasureAsync(invocation, target, plan, operation);
        }, operations, sessions, outstanding, seconds, rate, znodes, size, writes, path);
    }

    private static async Task MeasureAsync(Invocation invocation, BenchTarget target, BenchPlan plan, BenchOperation operation)
    {
        var name = operation.ToString().ToLowerInvariant();
        var load = new BenchLoad(plan, number => target.AskAsync(operation, number));
        invocation.Console.Progress($"{name}: measuring throughput for {plan.Duration.TotalSeconds} s");
        var throughput = plan.Rate is null ? await load.MeasureThroughputAsync(invocation.Stop) : null;
        var rate = plan.Rate ?? Math.Max(1, throughput!.PerSecond / 2);
        invocation.Console.Progress($"{name}: measuring latency at {(long)rate} requests/s "
            + $"for {plan.Duration.TotalSeconds} s");
        var latency = await load.MeasureLatencyAsync(rate, invocation.Stop);
        var text = Text(name, plan, throughput, latency, invocation.Console.IsTerminal ? "\n       " : " ");
        invocation.Show(() => text, () => ToJson(name, plan, throughput, latency));
        invocation.Console.Flush();
        if (latency.Failed == 0 && throughput is not { Failed: > 0 })
            return;
        invocation.ExitCode = ExitCode.Refused;
        if (load.FirstFailure is { } why)
            invocation.Console.Error($"The first request that failed: {why}");
    }

    private static string Text(string name, BenchPlan plan, Throughput? throughput, Latency latency, string gap)
    {
        var (culture, histogram) = (CultureInfo.InvariantCulture, latency.Histogram);
        var first = throughput is null ? $"{name}\n" : string.Create(
            culture,
            $"{name,-7}{throughput.PerSecond,12:N0} requests/s at most: {plan.Sessions} sessions, {plan.Outstanding} requests at a time\n");
        var percentiles = Percents.Select(percent =>
            string.Create(culture, $"p{percent} {histogram.Percentile(percent).TotalMilliseconds:0.000}"));
        var isBehind = latency.PerSecond < latency.Rate * 0.98;
        var behind = isBehind ? string.Create(culture, $" (only {latency.PerSecond:N0}/s were answered)") : "";
        var failed = latency.Failed + (throughput?.Failed ?? 0);
        return first + string.Create(
            culture,
            $"       at {latency.Rate:N0} requests/s{behind}:{gap}{string.Join(", ", percentiles)}, "
            + $"max {histogram.Max.TotalMilliseconds:0.000} ms")
            + (failed > 0 ? $"\n       {Plural.Of(failed, "request")} failed" : "");
    }

    private static JsonObject ToJson(string name, BenchPlan plan, Throughput? throughput, Latency latency)
    {
        var json = new JsonObject
        {
            ["operation"] = name,
            ["sessions"] = plan.Sessions,
            ["size"] = plan.Size,
            ["znodes"] = plan.Znodes,
        };
        if (name == "mixed")
            json["writes"] = plan.Writes;
        if (throughput is not null)
        {
            json["throughput"] = new JsonObject
            {
                ["outstanding"] = plan.Outstanding,
                ["perSecond"] = Math.Round(throughput.PerSecond, 1),
                ["answered"] = throughput.Answered,
                ["failed"] = throughput.Failed,
            };
        }

        var histogram = latency.Histogram;
        var microseconds = new JsonObject { ["mean"] = histogram.Mean.TotalMicroseconds };
        foreach (var percent in Percents)
            microseconds[string.Create(CultureInfo.InvariantCulture, $"p{percent}")] = histogram.Percentile(percent).TotalMicroseconds;
        microseconds["max"] = histogram.Max.TotalMicroseconds;
        json["latency"] = new JsonObject
        {
            ["rate"] = Math.Round(latency.Rate, 1),
            ["perSecond"] = Math.Round(latency.PerSecond, 1),
            ["answered"] = histogram.Count,
            ["failed"] = latency.Failed,
            ["microseconds"] = microseconds,
        };
        return json;
    }

    private static int Within<T>(Invocation invocation, Option<T> option, int least, int max)
        where T : struct, IBinaryInteger<T> =>
        int.CreateSaturating(invocation.Get(option)) is var value && value >= least && value <= max
            ? value
            : throw new UsageException($"{option.Name} must be between {least} and {max}.");
}

using BenchmarkDotNet.Columns;
using BenchmarkDotNet.Configs;
using BenchmarkDotNet.Diagnosers;
using BenchmarkDotNet.Exporters;
using BenchmarkDotNet.Jobs;
using BenchmarkDotNet.Loggers;
using BenchmarkDotNet.Running;
using BenchmarkDotNet.Toolchains.InProcess.Emit;
using Perfolizer.Horology;
using Quoll.Benchmarks;
using Quoll.Benchmarks.Clients;

if (args is ["client", ..])
    return await ClientLoad.RunAsync(args[1..]);
if (args is ["churn"])
    return TreeChurn.Run();
if (args is ["steps", ..])
    return LongSteps.Run(entries: args is [_, "--quick"] ? 10_000 : 1_000_000);

// Short runs, so that all benchmarks take a few minutes. They compare one part before and after a change, not the last percent.
var job = new Job("Short")
    .WithToolchain(InProcessEmitToolchain.Instance)
    .WithWarmupCount(3)
    .WithIterationCount(5)
    .WithIterationTime(TimeInterval.FromMilliseconds(100));
if (args is ["--quick", .. var others])
{
    // Calls each benchmark once, to check that it works.
    job = Job.Dry.WithToolchain(InProcessEmitToolchain.Instance);
    args = others;
}

var config = ManualConfig.CreateEmpty()
    .AddJob(job)
    .AddDiagnoser(MemoryDiagnoser.Default)
    .AddColumnProvider(DefaultColumnProviders.Descriptor, DefaultColumnProviders.Params, DefaultColumnProviders.Metrics)
    .AddColumn(StatisticColumn.Mean, StatisticColumn.StdDev)
    .AddLogger(ConsoleLogger.Default)
    .AddExporter(MarkdownExporter.GitHub)
    .WithOptions(ConfigOptions.JoinSummary | ConfigOptions.DisableLogFile);
var summaries = BenchmarkSwitcher.FromAssembly(typeof(Program).Assembly)
    .Run(args.Length == 0 ? ["--filter", "*"] : args, config)
    .ToList();
var reports = summaries.SelectMany(summary => summary.Reports).ToList();
var isValid = !summaries.Any(summary => summary.HasCriticalValidationErrors);
var onlyAsks = args.Intersect(["--list", "--help", "--info", "--version"]).Any();
return isValid && (onlyAsks || reports.Count > 0) && reports.All(report => report.Success) ? 0 : 1;

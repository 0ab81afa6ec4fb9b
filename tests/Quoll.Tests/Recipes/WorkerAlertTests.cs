using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using System.Text.RegularExpressions;
using Microsoft.Extensions.Configuration;
using Quoll.Client;
using Quoll.Jobs;
using Quoll.Recipes;

namespace Quoll.Tests.Recipes;

/// <summary>Ties the names in <c>monitoring/workers.yml</c> to the measurements of running workers.</summary>
/// <remarks>The test runs alone, because it reads the gauge of dead letters.</remarks>
[Collection(nameof(QueueTelemetryTests))]
public sealed partial class WorkerAlertTests : LoopScene
{
    private const string Measured = "/alerted";

    /// <summary>Each metric's name, and that name with each of its labels.</summary>
    private readonly ConcurrentBag<string> _exported = [];

    [Fact]
    public async Task The_alerts_use_only_metrics_and_labels_that_programs_report()
    {
        using var listener = Listen();
        var queue = new WorkQueue(Client, $"{Measured}/queue");
        for (byte outcome = 0; outcome < 3; outcome++)
            await queue.EnqueueAsync(new[] { outcome });
        _ = queue.RunAsync((item, _) => item.Data.Span[0] switch
        {
            0 => throw new IOException(),
            1 => throw new RetryLaterException(TimeSpan.FromHours(1)),
            _ => Task.CompletedTask,
        }, Stop);
        _ = new PartitionGroup(Client, $"{Measured}/group", 1)
            .RunAsync("a", (_, token) => TakeAsync(100, token), Stop);
        _ = new LeaderElection(Client, $"{Measured}/election").RunAsync((_, token) => TakeAsync(100, token), Stop);
        await new ServiceRegistry(Client, Measured).RegisterAsync(new() { Name = "orders" }, Stop);
        await Admin.PutAsync($"{Measured}/settings", "");
        using var settings = (ConfigurationRoot)new ConfigurationBuilder().AddZooKeeper($"{Measured}/settings", it =>
        {
            it.Client.ConnectionString = Zk.ConnectionString;
            it.Client.Adjust = client => client with { Connect = Zk.ConnectAsync };
        }).Build();
        Telemetry.OnJobRun($"{Measured}/job", JobResult.NameOf(JobOutcome.Succeeded), TimeSpan.Zero);

        // The number of dead letters lags by one collection.
        for (var collection = 0; collection < 2; collection++)
        {
            Pass(1);
            listener.RecordObservableInstruments();
        }

        var rules = await File.ReadAllTextAsync(Repository.FullPath("monitoring/workers.yml"), Stop);
        var labels = _exported.Select(series => series.Split(' ')).Where(words => words.Length > 1)
            .Select(words => words[1]).ToHashSet();
        var used = Selector().Matches(rules).SelectMany(SeriesOf).Except(labels).ToList();
        Assert.NotEmpty(used);
        Assert.Empty(used.Except(_exported));
    }

    private static IEnumerable<string> SeriesOf(Match selector) => selector.Groups["label"].Success
        ? selector.Groups["values"].Value.Split('|')
            .Select(value => $"{selector.Groups["name"]} {selector.Groups["label"]} {value}")
        : [selector.Value];

    // The names that OpenTelemetry's specification gives an instrument in Prometheus.
    private static string[] NamesOf(Instrument instrument)
    {
        var name = instrument.Name.Replace('.', '_') + (instrument.Unit == "s" ? "_seconds" : "");
        return instrument switch
        {
            Histogram<double> => [$"{name}_count", $"{name}_sum"],
            Counter<long> => [$"{name}_total"],
            _ => [name],
        };
    }

    [GeneratedRegex("""(?<name>zookeeper_\w+)(\{(?<label>\w+)[!=~]+"(?<values>[^"]*)"\})?""")]
    private static partial Regex Selector();

    private MeterListener Listen()
    {
        var listener = new MeterListener
        {
            InstrumentPublished = (instrument, listening) =>
            {
                if (instrument.Meter.Name == Telemetry.Name)
                    listening.EnableMeasurementEvents(instrument);
            },
        };
        listener.SetMeasurementEventCallback<int>((instrument, _, tags, _) => Export(instrument, tags.ToArray()));
        listener.SetMeasurementEventCallback<double>((instrument, _, tags, _) => Export(instrument, tags.ToArray()));
        listener.Start();
        return listener;
    }

    private void Export(Instrument instrument, KeyValuePair<string, object?>[] tags)
    {
        if (!tags.Any(tag => tag.Value is string path && path.StartsWith(Measured, StringComparison.Ordinal)))
            return;
        foreach (var name in NamesOf(instrument))
        {
            _exported.Add(name);
            foreach (var (label, value) in tags)
                _exported.Add($"{name} {label.Replace('.', '_')} {value}");
        }
    }
}

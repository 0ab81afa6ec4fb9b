using System.Globalization;
using System.Text.Json;
using System.Text.RegularExpressions;
using Quoll.Interop.Clients;
using Quoll.Interop.Ensembles;
using Quoll.Interop.Servers;

namespace Quoll.Interop.Admin;

/// <summary>Prometheus reads the servers of an ensemble, with the alerts and the dashboard of this repository.</summary>
[Trait("server", "Quoll")]
public sealed partial class PrometheusTests : IDisposable
{
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(60);
    private readonly TempDirectory _files = new();
    private readonly HttpClient _http = new();
    private readonly int _port = LoopbackPorts.Free();

    public void Dispose()
    {
        _files.Dispose();
        _http.Dispose();
    }

    [Fact]
    public async Task Prometheus_draws_the_dashboard_and_alerts_when_a_server_is_gone()
    {
        var ports = Enumerable.Range(0, 3).Select(_ => LoopbackPorts.Free()).ToArray();
        var adminPorts = ports.Select(_ => LoopbackPorts.Free()).ToArray();
        await using var ensemble = await EnsembleRun.StartAsync(EnsemblePlan.Quick(3) with
        {
            OwnSettings = number =>
            [
                "metricsProvider.className=PrometheusMetricsProvider", "metricsProvider.httpHost=127.0.0.1",
                $"metricsProvider.httpPort={ports[number - 1]}", "admin.enableServer=true", $"admin.serverPort={adminPorts[number - 1]}",
            ],
        });
        await ensemble.ExplainAsync(async () =>
        {
            await using var load = await RoamingLoad.BeginAsync(ensemble, clients: 2);
            using var prometheus = ClientProgram.Start("prometheus", Arguments(ports));
            foreach (var query in QueriesOf(Repository("dashboard.json")))
                await UntilAsync(query, results => results > 0);
            foreach (var (server, port) in ensemble.Servers.Zip(adminPorts))
                await MonitoringTools.AssertReadableAsync(server, port);

            ensemble.Servers[0].Kill();
            await UntilAsync("ALERTS{alertname=\"ServerDown\",alertstate=\"firing\"}", results => results == 1);
            ensemble.Servers[0].Begin();
            await ensemble.AgreeAsync();
            await load.FinishAsync();
        });
    }

    // The alerts fire at once, and the numbers are read more often than usual.
    private string[] Arguments(int[] servers)
    {
        var alerts = _files.File("alerts.yml");
        File.WriteAllText(alerts, For().Replace(Repository("alerts.yml"), "for: 0s"));
        File.WriteAllText(_files.File("prometheus.yml"), string.Create(CultureInfo.InvariantCulture, $$"""
            global: { scrape_interval: 1s, evaluation_interval: 1s }
            rule_files: [ {{alerts}} ]
            scrape_configs:
              - job_name: quoll
                static_configs: [ { targets: [ {{string.Join(", ", servers.Select(port => $"'127.0.0.1:{port}'"))}} ] } ]
            """));
        return
        [
            $"--config.file={_files.File("prometheus.yml")}", $"--storage.tsdb.path={_files.File("data")}",
            $"--web.listen-address=127.0.0.1:{_port}",
        ];
    }

    private Task UntilAsync(string query, Func<int, bool> isWanted) => Deadline.UntilAsync(WaitTimeout, query, async () =>
    {
        try
        {
            var address = new Uri($"http://127.0.0.1:{_port}/api/v1/query?query={Uri.EscapeDataString(query)}");
            using var answer = JsonDocument.Parse(await _http.GetStringAsync(address, TestContext.Current.CancellationToken));
            return isWanted(answer.RootElement.GetProperty("data").GetProperty("result").GetArrayLength());
        }
        catch (HttpRequestException)
        {
            return false;   // it is not ready
        }
    }, () => query);

    private static IEnumerable<string> QueriesOf(string dashboard)
    {
        using var json = JsonDocument.Parse(dashboard);
        return
        [
            .. from panel in json.RootElement.GetProperty("panels").EnumerateArray()
               from target in panel.GetProperty("targets").EnumerateArray()
               select target.GetProperty("expr").GetString(),
        ];
    }

    private static string Repository(string name) => File.ReadAllText(Path.Combine(AppContext.BaseDirectory, "monitoring", name));

    [GeneratedRegex("for: [0-9]+[smh]")]
    private static partial Regex For();
}

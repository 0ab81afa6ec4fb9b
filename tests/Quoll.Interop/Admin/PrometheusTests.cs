using System.Globalization;
using System.Text.Json;
using System.Text.RegularExpressions;
using Quoll.Client;
using Quoll.Interop.Clients;
using Quoll.Interop.Ensembles;
using Quoll.Interop.Security;
using Quoll.Interop.Servers;
using Quoll.Interop.Shell;

namespace Quoll.Interop.Admin;

/// <summary>Prometheus reads real servers, with the alerts and the dashboard of this repository.</summary>
[Trait("server", "Quoll")]
public sealed partial class PrometheusTests : IDisposable
{
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(60);

    // Only the standalone server has certificates, a backup and a quota.
    private static readonly string[] OfStandaloneTest =
        ["CertificateEnds", "CertificateIsUnusable", "ConnectedCertificateEnds", "BackupIsOld", "QuotaRefusesWrites"];

    private readonly TempDirectory _files = new();
    private readonly HttpClient _http = new();
    private readonly int _port = LoopbackPorts.Free();

    public void Dispose()
    {
        _files.Dispose();
        _http.Dispose();
    }

    [Theory]
    [InlineData("alerts")]
    [InlineData("workers")]
    public async Task Each_alert_fires_beyond_its_limit_and_not_before(string rules)
    {
        using var promtool = ClientProgram.Start("promtool", "test", "rules", PathOf($"{rules}.test.yml"));
        await promtool.FinishAsync();

        var tested = Repository($"{rules}.test.yml");
        Assert.All(Alerts(rules).Keys, name => Assert.Contains($"\"{name}\"", tested, StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_standalone_server_has_the_metrics_also_if_its_counters_end_in_total()
    {
        using var authority = new TestAuthority();
        var (port, securePort) = (LoopbackPorts.Free(), LoopbackPorts.Free());
        await using var server = await ServerProcess.StartAsync(
            ServerKind.Quoll, "metricsProvider.className=PrometheusMetricsProvider", $"metricsProvider.httpPort={port}",
            "metricsProvider.httpHost=127.0.0.1", "metricsProvider.counterSuffix=true", "enforceQuota=true",
            $"secureClientPort={securePort}", "secureClientPortAddress=127.0.0.1",
            $"ssl.keyStore.location={authority.Issue("CN=server", ["localhost", "127.0.0.1"], to: 5)}",
            $"ssl.trustStore.location={authority.Trust}");
        await File.WriteAllTextAsync(
            Path.Combine(server.DataDirectory, "quoll.backup"), $"{DateTimeOffset.UtcNow.AddDays(-2):O}",
            TestContext.Current.CancellationToken);
        using var session = await RawSession.OpenAsync(server.EndPoint);
        await session.CreateAsync("/a", "x");
        await session.GetAsync("/a");
        var shell = new QuollShell(server.Address);
        await shell.DoAsync("setquota", "-N", "1", "/a");
        await using var expiring = await ZooKeeperClient.ConnectAsync(new ZooKeeperClientOptions
        {
            ConnectionString = $"127.0.0.1:{securePort}",
            Tls = authority.Trusted(authority.Issue("CN=app", [], from: -60, to: 5)),
        });

        using var prometheus = ClientProgram.Start("prometheus", Arguments([port]));

        await UntilAllHaveValuesAsync(
            except: ["NoLeader", "TwoLeaders", "VoterMissing", "NoLease", "LearnerLags", "QuotaRefusesWrites"]);
        await UntilFiringAsync("CertificateEnds|ConnectedCertificateEnds|BackupIsOld", 3);

        // The other alerts depend on the machine.
        await UntilAsync("ALERTS{alertname!~\"Slow.*|Disk.*\"}", results => results == 3);

        File.Delete(Path.Combine(server.DataDirectory, "quoll.backup"));
        await UntilFiringAsync("BackupsHaveEnded", 1);

        // The counter appears with the first refusal, and Prometheus must see it grow after that.
        await shell.RunAsync("create", "/a/b");
        await UntilAsync("quota_exceeded_error_per_namespace_total", results => results == 1);
        await shell.RunAsync("create", "/a/b");
        await UntilFiringAsync("QuotaRefusesWrites", 1);
    }

    [Fact]
    public async Task Prometheus_draws_the_dashboard_and_alerts_when_a_server_is_gone()
    {
        var ports = Enumerable.Range(0, 3).Select(_ => LoopbackPorts.Free()).ToArray();
        var adminPorts = ports.Select(_ => LoopbackPorts.Free()).ToArray();
        await using var ensemble = await EnsembleRun.StartAsync(EnsemblePlan.Of(3) with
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
            await UntilAllHaveValuesAsync(except: ["NoLeader", .. OfStandaloneTest]);
            await UntilFiringAsync("ServerDown|VoterMissing|NoLeader|TwoLeaders", 0);
            foreach (var (server, port) in ensemble.Servers.Zip(adminPorts))
                await MonitoringTools.AssertReadableAsync(server, port);

            ensemble.Servers[0].Kill();
            await UntilFiringAsync("ServerDown|VoterMissing", 2);
            ensemble.Servers[0].Begin();
            await ensemble.AgreeAsync();
            await load.FinishAsync();

            ensemble.Servers[0].Kill();
            ensemble.Servers[1].Kill();
            await UntilFiringAsync("ServerDown|NoLeader", 3);
        });
    }

    [Fact]
    public async Task Pushed_metrics_draw_the_dashboard_and_alert_only_while_the_quorum_is_lost()
    {
        await using var collector = new OtlpCollector();
        await using var ensemble = await EnsembleRun.StartAsync(EnsemblePlan.Of(3) with
        {
            Environment = _ => new Dictionary<string, string>
            {
                ["OTEL_EXPORTER_OTLP_ENDPOINT"] = $"http://127.0.0.1:{collector.Port}",
                ["OTEL_EXPORTER_OTLP_PROTOCOL"] = "http/json",
                ["OTEL_METRIC_EXPORT_INTERVAL"] = "500",
            },
        });
        await ensemble.ExplainAsync(async () =>
        {
            using var prometheus = ClientProgram.Start("prometheus", Arguments([collector.Port], job: "collector"));
            await using (await RoamingLoad.BeginAsync(ensemble, clients: 2))
            {
                await UntilAllHaveValuesAsync(except: ["ServerDown", .. OfStandaloneTest]);
            }

            await UntilHealthyAsync();

            ensemble.Servers[0].Kill();
            ensemble.Servers[1].Kill();
            await UntilFiringAsync("NoLeader", 1);

            ensemble.Servers[0].Begin();
            ensemble.Servers[1].Begin();
            await UntilHealthyAsync();
        });

        // The dashboard's first panel lists each server once.
        async Task UntilHealthyAsync()
        {
            await UntilFiringAsync("NoServerFound|NoLeader|TwoLeaders|NoLease|VoterMissing", 0);
            await UntilAsync(QueriesOf(Repository("dashboard.json"), "quoll").First(), results => results == 3);
        }
    }

    // With "bool", a comparison has a result whenever both sides exist and their labels match.
    private async Task UntilAllHaveValuesAsync(string[] except)
    {
        var alerts = Alerts().ExceptBy([.. except, "NoServerFound", "BackupsHaveEnded"], alert => alert.Key)
            .SelectMany(alert => alert.Key == "DiskFillsUp" ? SidesOf(alert.Value) : [alert.Value])
            .Select(query => Comparison().Replace(query, "$0bool ", count: 1));
        foreach (var query in QueriesOf(Repository("dashboard.json"), "quoll").Concat(alerts))
            await UntilAsync(query, results => results > 0);
        foreach (var query in QueriesOf(Repository("dashboard.json"), "another"))
            await UntilAsync(query, results => results == 0);
    }

    // A disk with room is excused, and so has no result. The exception must have one whatever this machine's disk has.
    private static string[] SidesOf(string alert) =>
        alert.Replace(" >= ", " >= 0 * ", StringComparison.Ordinal).Split(" unless ");

    private Task UntilFiringAsync(string names, int count) =>
        UntilAsync($"ALERTS{{alertname=~\"{names}\",alertstate=\"firing\"}}", results => results == count);

    private static Dictionary<string, string> Alerts(string rules = "alerts") => Repository($"{rules}.yml")
        .Split("- alert: ").Skip(1)
        .ToDictionary(rule => rule.Split('\n')[0], rule => rule.Split("expr: ")[1].Split('\n')[0]);

    // The alerts fire at once, and the numbers are read more often than usual.
    private string[] Arguments(int[] servers, string job = "quoll")
    {
        var alerts = _files.File("alerts.yml");
        File.WriteAllText(alerts, For().Replace(Repository("alerts.yml"), "for: 0s"));
        File.WriteAllText(_files.File("prometheus.yml"), string.Create(CultureInfo.InvariantCulture, $$"""
            global: { scrape_interval: 1s, evaluation_interval: 1s }
            rule_files: [ {{alerts}} ]
            scrape_configs:
              - job_name: {{job}}
                honor_labels: true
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

    private static IEnumerable<string> QueriesOf(string dashboard, string job)
    {
        using var json = JsonDocument.Parse(dashboard);
        return
        [
            .. from panel in json.RootElement.GetProperty("panels").EnumerateArray()
               from target in panel.GetProperty("targets").EnumerateArray()
               select target.GetProperty("expr").GetString()!.Replace("$job", job, StringComparison.Ordinal),
        ];
    }

    private static string Repository(string name) => File.ReadAllText(PathOf(name));

    private static string PathOf(string name) => Path.Combine(AppContext.BaseDirectory, "monitoring", name);

    [GeneratedRegex(" (==|<|>) ")]
    private static partial Regex Comparison();

    [GeneratedRegex("for: [0-9]+[smh]")]
    private static partial Regex For();
}

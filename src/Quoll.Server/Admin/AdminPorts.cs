using System.Net;
using System.Text.Json;
using Microsoft.Extensions.Logging;
using Quoll.Server.Api;
using Quoll.Server.Config;
using Quoll.Server.Status;

namespace Quoll.Server.Admin;

/// <summary>The ports for HTTP that the configuration asks for, and the metrics that the environment asks for.</summary>
internal sealed class AdminPorts : IAsyncDisposable
{
    private readonly List<HttpPort> _ports = [];
    private SnapshotCommand? _snapshot;
    private ApiServer? _api;
    private OtlpSender? _sender;

    /// <summary>Opens them, now or later.</summary>
    public async Task OpenAsync(
        Func<ServerConfig> configuration, ServerCounters counters, DataDirectory directory, Func<IReadOnlyList<IPEndPoint>> bound,
        PeerLoop loop, ILoggerFactory loggers, ILogger logger)
    {
        var settings = configuration().Admin;
        _snapshot = new SnapshotCommand(configuration, directory, loop);
        _api = new ApiServer(configuration, counters, directory, bound, loop);
        var admin = new AdminServer(configuration, new AdminCommands(configuration, counters, directory, bound), _snapshot, _api, loop);
        if (settings.Http.IsOn)
        {
            _ports.Add(new HttpPort(settings.Http, "operators and the console (admin.serverPort)", admin.AnswerAsync, loggers, logger)
            {
                TakesChanges = path => path.StartsWithSegments(ApiServer.Root.TrimEnd('/')),
            });
        }

        var console = settings.HasConsole ? _ports.FirstOrDefault() : null;
        var isLocal = settings.Http.Address is { } address && IPAddress.IsLoopback(address);
        counters.Console = () =>
            JsonSerializer.Serialize(new OwnConsole(console?.Number, isLocal, counters.Events.Read()), PeerJson.Default.OwnConsole);
        if (settings.Metrics.IsOn)
            _ports.Add(new HttpPort(settings.Metrics, "metrics (metricsProvider.httpPort)", admin.AnswerMetricsAsync, loggers, logger));
        foreach (var port in _ports)
            await port.StartAsync();

        var (collector, fault) = OtlpSettings.Read(Environment.GetEnvironmentVariable);
        if (fault is not null)
            logger.MetricsOff(fault);
        if (collector is null)
            return;
        var report = new OtlpReport(collector.Service, $"{Environment.MachineName}:{bound()[0].Port}", counters.Started);
        _sender = new OtlpSender(collector, MeasureAsync, logger);

        async Task<byte[]> MeasureAsync()
        {
            var status = await loop.AskAsync(peer => new ServerStatus(peer.Introspection, counters, asking: 0));
            var numbers = MonitorReport.ReadNumbers(status, counters, configuration().Quorum, OpenFiles.Count());
            return report.Write(DateTimeOffset.UtcNow, numbers, MonitorReport.SummariesOf(status, counters));
        }
    }

    public async ValueTask DisposeAsync()
    {
        if (_sender is not null)
            await _sender.DisposeAsync();
        _sender = null;
        foreach (var port in _ports)
            await port.DisposeAsync();
        _ports.Clear();
        _snapshot?.Dispose();
        if (_api is not null)
            await _api.DisposeAsync();
        _api = null;
    }
}

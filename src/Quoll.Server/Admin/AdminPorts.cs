using System.Net;
using System.Text.Json;
using Microsoft.Extensions.Logging;
using Quoll.Server.Api;
using Quoll.Server.Clients;
using Quoll.Server.Config;
using Quoll.Server.Status;
using Quoll.Server.Tls;

namespace Quoll.Server.Admin;

/// <summary>The parts of a server about which the ports for HTTP answer, and the gate before them.</summary>
internal sealed record AdminSubject(
    Func<ServerConfig> Configuration, ServerCounters Counters, DataDirectory Directory, Func<IReadOnlyList<IPEndPoint>> Bound,
    PeerLoop Loop, Gate Gate)
{
    /// <summary>Closes the connections of clients, and lets the server start again.</summary>
    public required Action Restart { get; init; }
}

/// <summary>The ports for HTTP that the configuration asks for, and the metrics that the environment asks for.</summary>
internal sealed class AdminPorts : IAsyncDisposable
{
    private readonly List<HttpPort> _ports = [];
    private readonly List<ConnectionSecurity> _secured = [];
    private SnapshotCommand? _snapshot;
    private ApiServer? _api;
    private OtlpSender? _sender;

    /// <summary>Opens them, now or later.</summary>
    /// <exception cref="StoreException">A store for HTTPS can't be used.</exception>
    public async Task OpenAsync(
        AdminSubject subject, Certificates certificates, StrangerLog strangers, ILoggerFactory loggers, ILogger logger)
    {
        var settings = subject.Configuration().Admin;
        _snapshot = new SnapshotCommand(subject);
        _api = new ApiServer(subject);
        var admin = new AdminServer(subject.Configuration, new AdminCommands(subject), _snapshot, _api, subject.Loop);
        if (settings.Http.IsOn)
        {
            _ports.Add(new HttpPort(settings.Http, "operators and the console (admin.serverPort)", admin.AnswerAsync, loggers, logger)
            {
                TakesChanges = path =>
                    path.StartsWithSegments(ApiServer.Root.TrimEnd('/')) || admin.CommandOf(path) == SnapshotCommand.Restore,
                Door = DoorOf("admin", settings.Http),
            });
        }

        var console = settings.HasConsole ? _ports.FirstOrDefault() : null;
        var isLocal = settings.Http.Address is { } address && IPAddress.IsLoopback(address);
        subject.Counters.Console = () => JsonSerializer.Serialize(
            new OwnConsole(console?.Number, isLocal, subject.Counters.Events.Read(), !settings.Http.AllowsPlain),
            PeerJson.Default.OwnConsole);
        foreach (var metrics in settings.MetricsPorts)
        {
            var purpose = $"metrics (metricsProvider.{(metrics.Tls is null ? "httpPort" : "httpsPort")})";
            _ports.Add(new HttpPort(metrics, purpose, admin.AnswerMetricsAsync, loggers, logger) { Door = DoorOf("metrics", metrics) });
        }

        foreach (var port in _ports)
            await port.StartAsync();
        StartSender(subject, logger);

        HttpsDoor? DoorOf(string name, HttpSettings port)
        {
            if (port.Tls is not { } tls)
                return null;
            _secured.Add(certificates.Add(name, tls));
            return new HttpsDoor(_secured[^1], port.AllowsPlain, strangers) { OfClients = certificates.ForClients };
        }
    }

    /// <inheritdoc cref="ConnectionSecurity.LetIn"/>
    public void LetIn() => _secured.ForEach(security => security.LetIn());

    private void StartSender(AdminSubject subject, ILogger logger)
    {
        var (configuration, counters, _, bound, loop, _) = subject;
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

using Microsoft.Extensions.Logging;
using Quoll.Server;

namespace Quoll.Admin.Metrics;

/// <summary>Sends the metrics to a collector of OpenTelemetry, again and again.</summary>
internal sealed class OtlpSender : IAsyncDisposable
{
    private readonly OtlpSettings _settings;
    private readonly Func<Task<byte[]>> _measure;
    private readonly ILogger _logger;
    private readonly CancellationTokenSource _stop = new();
    private readonly Task _sending;
    private string? _fault;

    /// <param name="settings">The collector.</param>
    /// <param name="measure">Writes a request with the current values.</param>
    /// <param name="logger">The server's log.</param>
    public OtlpSender(OtlpSettings settings, Func<Task<byte[]>> measure, ILogger logger)
    {
        (_settings, _measure, _logger) = (settings, measure, logger);
        _sending = SendAllAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _sending;
        _stop.Dispose();
    }

    private async Task SendAllAsync()
    {
        using var timer = new PeriodicTimer(_settings.Interval);
        try
        {
            while (await timer.WaitForNextTickAsync(_stop.Token))
                OnSent(await OtlpCall.SendAsync(_settings, await _measure(), _stop.Token));
        }
        catch (OperationCanceledException)
        {
            // The server stops, or its peer has failed.
        }
    }

    // Only the first of several equal failures is logged.
    private void OnSent(string? fault)
    {
        if (fault is not null && fault != _fault)
            _logger.MetricsNotSent(_settings.Origin, fault.TrimEnd('.'));
        _fault = fault;
    }
}

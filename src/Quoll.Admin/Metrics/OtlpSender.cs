using System.Net.Http.Headers;
using Microsoft.Extensions.Logging;
using Quoll.Server;

namespace Quoll.Admin.Metrics;

/// <summary>Sends the metrics to a collector of OpenTelemetry, again and again.</summary>
internal sealed class OtlpSender : IAsyncDisposable
{
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(10);
    private readonly OtlpSettings _settings;
    private readonly Func<Task<byte[]>> _measure;
    private readonly ILogger _logger;
    private readonly HttpClient _http = new() { Timeout = WaitTimeout };
    private readonly CancellationTokenSource _stop = new();
    private readonly Task _sending;
    private bool _failed;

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
        _http.Dispose();
        _stop.Dispose();
    }

    private async Task SendAllAsync()
    {
        using var timer = new PeriodicTimer(_settings.Interval);
        try
        {
            while (await timer.WaitForNextTickAsync(_stop.Token))
                OnSent(await SendAsync(await _measure()));
        }
        catch (OperationCanceledException)
        {
            // The server stops, or its peer has failed.
        }
    }

    /// <summary>Returns the reason for a failure; null if there was none.</summary>
    private async Task<string?> SendAsync(byte[] report)
    {
        try
        {
            using var content = new ByteArrayContent(report);
            content.Headers.ContentType = new MediaTypeHeaderValue("application/json");
            using var response = await _http.PostAsync(_settings.Address, content, _stop.Token);
            return response.IsSuccessStatusCode ? null : $"it answered {(int)response.StatusCode}";
        }
        catch (HttpRequestException e)
        {
            return e.Message;
        }
        catch (OperationCanceledException) when (!_stop.IsCancellationRequested)
        {
            return $"it did not answer within {WaitTimeout.TotalSeconds} s";
        }
    }

    // Only the first of several failures is logged.
    private void OnSent(string? fault)
    {
        if (fault is not null && !_failed)
            _logger.MetricsNotSent(_settings.Address, fault);
        _failed = fault is not null;
    }
}

using Microsoft.Extensions.Logging;
using Quoll.Server;

namespace Quoll.Admin.Metrics;

/// <summary>Sends the metrics to a collector of OpenTelemetry, again and again.</summary>
internal sealed class OtlpSender : IAsyncDisposable
{
    private static readonly TimeSpan MaxPause = TimeSpan.FromMinutes(5);
    private readonly OtlpSettings _settings;
    private readonly Func<Task<byte[]>> _measure;
    private readonly Action _onAccepted;
    private readonly ILogger _logger;
    private readonly CancellationTokenSource _stop = new();
    private readonly Task _sending;
    private string? _fault;

    /// <param name="settings">The collector.</param>
    /// <param name="measure">Writes a request with the current values.</param>
    /// <param name="onAccepted">Is called when the collector has accepted that request.</param>
    /// <param name="logger">The server's log.</param>
    public OtlpSender(OtlpSettings settings, Func<Task<byte[]>> measure, Action onAccepted, ILogger logger)
    {
        (_settings, _measure, _onAccepted, _logger) = (settings, measure, onAccepted, logger);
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
                await SendAsync(await _measure());
        }
        catch (OperationCanceledException)
        {
            // The server stops, or its peer has failed.
        }
    }

    private async Task SendAsync(byte[] report)
    {
        var failure = await OtlpRetries.SendAsync(AttemptAsync, _settings.TimeLimit, PauseAsync);
        if (failure is null)
            _onAccepted();
        else if (failure.RetryAfter > TimeSpan.Zero)
            await PauseAsync(failure.RetryAfter);   // the next report must wait, too

        async Task<OtlpFailure?> AttemptAsync()
        {
            var result = await OtlpCall.SendAsync(_settings, report, _stop.Token);
            OnSent(result?.Reason);
            return result;
        }
    }

    private Task PauseAsync(TimeSpan time) => Task.Delay(time < MaxPause ? time : MaxPause, _stop.Token);

    // Only the first of several equal failures is logged.
    private void OnSent(string? fault)
    {
        if (fault is not null && fault != _fault)
            _logger.MetricsNotSent(_settings.Origin, fault.TrimEnd('.'));
        _fault = fault;
    }
}

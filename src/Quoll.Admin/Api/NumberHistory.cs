using System.Text.Json;
using Quoll.Admin.Shapes;
using Quoll.Server.Loop;

namespace Quoll.Admin.Api;

/// <summary>
/// Keeps this server's numbers of the last 15 minutes, and asks the other servers for theirs. So the console's charts do not begin when
/// somebody opens the page.
/// </summary>
internal sealed class NumberHistory : IAsyncDisposable
{
    private const int Kept = 180;
    private static readonly TimeSpan Step = TimeSpan.FromSeconds(5);
    private readonly OtherServers _others;
    private readonly Overview _overview;
    private readonly PeriodicTimer _timer = new(Step);
    private readonly Queue<OwnSample> _own = new();
    private readonly Task _sampling;

    public NumberHistory(OtherServers others, Overview overview)
    {
        _others = others;
        _overview = overview;
        _sampling = SampleAsync();
    }

    /// <summary>The answer to the word <c>hist</c>.</summary>
    public string Render() => JsonSerializer.Serialize(Own(), ApiJson.Default.IReadOnlyListOwnSample);

    public async Task<HistoryAnswer> ReadAsync(CancellationToken stop)
    {
        var samples = (await _others.ReadHistoryAsync(stop)).Concat(Own())
            .GroupBy(sample => sample.At).OrderBy(group => group.Key);
        return new HistoryAnswer([.. samples.Select(group => new HistorySample(group.Key, [.. group.Select(sample => sample.Server)]))]);
    }

    public async ValueTask DisposeAsync()
    {
        _timer.Dispose();
        await _sampling;
    }

    private OwnSample[] Own()
    {
        lock (_own)
            return [.. _own];
    }

    private async Task SampleAsync()
    {
        _overview.BeginCounting();
        while (await _timer.WaitForNextTickAsync())
        {
            try
            {
                // The servers' samples belong together if their times are equal.
                var at = PeerLoop.WallClock;
                var server = (await _overview.ReportAsync(default, identities: null)).Server with { Waits = null };
                lock (_own)
                {
                    _own.Enqueue(new OwnSample(at - (at % (long)Step.TotalMilliseconds), server));
                    if (_own.Count > Kept)
                        _own.Dequeue();
                }
            }
            catch (OperationCanceledException)
            {
                return;   // the server has failed
            }
        }
    }
}

using System.Text.Json;
using Quoll.Admin.Shapes;
using Quoll.Server.Config;
using Quoll.Server.Loop;
using Quoll.Tools.StatusClient;

namespace Quoll.Admin.Api;

/// <summary>
/// Keeps this server's numbers of the last 15 minutes, and asks the other servers for theirs. So the console's charts do not begin when
/// somebody opens the page.
/// </summary>
internal sealed class NumberHistory : IAsyncDisposable
{
    private const int Kept = 180;
    private static readonly TimeSpan Step = TimeSpan.FromSeconds(5);
    private readonly Func<ServerConfig> _configuration;
    private readonly Overview _overview;
    private readonly PeriodicTimer _timer = new(Step);
    private readonly Queue<OwnSample> _own = new();
    private readonly Task _sampling;

    public NumberHistory(Func<ServerConfig> configuration, Overview overview)
    {
        _configuration = configuration;
        _overview = overview;
        _sampling = SampleAsync();
    }

    /// <summary>The answer to the word <c>hist</c>.</summary>
    public string Render() => JsonSerializer.Serialize(Own(), ApiJson.Default.IReadOnlyListOwnSample);

    public async Task<HistoryAnswer> ReadAsync(CancellationToken stop)
    {
        var config = _configuration();
        var others = config.Quorum.Ensemble?.Members.Values.Where(member => member.Id != config.Quorum.ServerId) ?? [];
        var asked = await Task.WhenAll(others.Select(member => AskAsync(Overview.AddressOfOther(member, config), stop)));
        var samples = asked.SelectMany(all => all).Concat(Own()).GroupBy(sample => sample.At).OrderBy(group => group.Key);
        return new HistoryAnswer([.. samples.Select(group => new HistorySample(group.Key, [.. group.Select(sample => sample.Server)]))]);
    }

    public async ValueTask DisposeAsync()
    {
        _timer.Dispose();
        await _sampling;
    }

    private static async Task<IEnumerable<OwnSample>> AskAsync(string? address, CancellationToken stop)
    {
        // Apache's servers do not have the word, and log it as a fault.
        if (address is null || !(await AskedServer.AskAsync(address, tls: null, stop)).IsQuoll)
            return [];
        var (answer, _) = await FourLetterWord.AskAsync(address, "hist", tls: null, stop);
        if (answer?.StartsWith('[') != true)
            return [];
        var samples = JsonSerializer.Deserialize(answer, ApiJson.Default.IReadOnlyListOwnSample)!;
        return samples.Select(sample => sample with { Server = sample.Server with { Name = address, Self = false } });
    }

    private OwnSample[] Own()
    {
        lock (_own)
            return [.. _own];
    }

    private async Task SampleAsync()
    {
        while (await _timer.WaitForNextTickAsync())
        {
            try
            {
                // The servers' samples belong together if their times are equal.
                var at = PeerLoop.WallClock;
                var (server, _) = await _overview.DescribeSelfAsync(default);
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

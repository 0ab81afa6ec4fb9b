using System.Diagnostics;
using Quoll.Interop.Servers;
using Quoll.Protocol;

namespace Quoll.Interop.Search;

/// <summary>
/// A client that reads a value of 20 KB four times a second. As Java's client does, it waits two thirds of its session
/// timeout for a reply and a third for a handshake, and then tries the next server.
/// </summary>
internal sealed class HealthyClient(IReadOnlyList<ServerProcess> servers, int first, RawClient session) : IDisposable
{
    public const int Timeout = 10_000;

    private const string Path = "/config";

    private RawClient _session = session;

    public static Ask Setup { get; } = Ask.Create(Path, new byte[20_000]);

    public TimeSpan LongestRead { get; private set; }

    public int Moves { get; private set; }

    /// <summary>Reads until the end; returns what went wrong, or null.</summary>
    public async Task<string?> RunAsync(CancellationToken end)
    {
        var error = ErrorCode.Ok;
        while (error == ErrorCode.Ok && !end.IsCancellationRequested)
        {
            var began = Stopwatch.GetTimestamp();
            error = await AskAsync(Ask.GetData(Path));
            LongestRead = TimeSpan.FromTicks(Math.Max(LongestRead.Ticks, Stopwatch.GetElapsedTime(began).Ticks));
            await Task.Delay(250, CancellationToken.None);
        }

        // Only the leader knows for sure that the session lives.
        if (error == ErrorCode.Ok)
            error = await AskAsync(Ask.Create("/alive-", "", CreateMode.EphemeralSequential));
        return error == ErrorCode.Ok ? null : $"the healthy client of server {first + 1} gets {error}";
    }

    public void Dispose() => _session.Dispose();

    private async Task<ErrorCode> AskAsync(Ask ask)
    {
        var clock = Stopwatch.StartNew();
        for (var attempt = 0; clock.ElapsedMilliseconds < 2 * Timeout; attempt++)
        {
            try
            {
                if (attempt > 0)
                    await MoveAsync();
                _session.WaitTimeout = TimeSpan.FromMilliseconds(Timeout * 2 / 3);
                return _session.SessionId == 0 ? ErrorCode.SessionExpired : (await _session.CallAsync(ask)).Error;
            }
            catch (Exception e) when (LoadClient.IsDisconnection(e))
            {
                await Task.Delay(100);
            }
        }

        return ErrorCode.ConnectionLoss;
    }

    private async Task MoveAsync()
    {
        _session.Dispose();
        var server = servers[(first + ++Moves) % servers.Count];
        var next = await RawClient.DialAsync(server.EndPoint, wait: TimeSpan.FromMilliseconds(Timeout / 3));
        try
        {
            _session = await next.ShakeHandsAsync(Timeout, _session);
        }
        catch
        {
            next.Dispose();
            throw;
        }
    }
}

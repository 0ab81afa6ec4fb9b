using System.Net.Sockets;
using Microsoft.Extensions.Logging;
using Quoll.Server.Tls;
using Quoll.Storage;

namespace Quoll.Server.Host;

/// <summary>
/// Starts a server, serves its reloads and restarts, and stops it. The program and an embedding application both run
/// their server this way, and add only what concerns the process, such as signals and the exit code.
/// </summary>
/// <param name="reloader">Has the configuration.</param>
/// <param name="loggers">The server's logs.</param>
/// <param name="share">The server's share of the process.</param>
/// <param name="openAdmin">Opens the ports for HTTP.</param>
internal sealed class ServerLife(
    Reloader reloader, ILoggerFactory loggers, ProcessShare share, Func<ServerParts, Task<IAsyncDisposable>> openAdmin)
{
    private volatile TaskCompletionSource<ServerHost> _started = NewStart();

    /// <summary>Completes when the latest start has read the data and opened the ports; never if it fails.</summary>
    public Task<ServerHost> Started => _started.Task;

    /// <summary>Runs the server until the token is cancelled, or the server cannot go on.</summary>
    public async Task<ServerEnd> RunAsync(CancellationToken stop)
    {
        while (true)
        {
            if (await RunOnceAsync(stop) is { } end)
                return end;
            _started = NewStart();
        }
    }

    private static TaskCompletionSource<ServerHost> NewStart() =>
        new(TaskCreationOptions.RunContinuationsAsynchronously);

    // Null if the server must start again: with a restored snapshot, or as a founder of a new ensemble.
    private async Task<ServerEnd?> RunOnceAsync(CancellationToken stop)
    {
        using var start = new ServerStart(reloader.Config, loggers, share);
        try
        {
            _started.SetResult(await start.RunAsync(openAdmin, stop));
        }
        catch (Exception e)
        {
            // Not in a filter: after a lack of memory, the half-read tree must be garbage first.
            if (EndOfStart(e, stop) is { } end)
                return end;
            throw;
        }

        await using var host = await Started;
        await ReloadUntilEndAsync(host, stop);
        if (!host.Failed.IsCompleted)
            await host.StopAsync();
        if (host.Failed.IsCompleted)
            return new ServerEnd(ServerEndKind.Failed);
        return stop.IsCancellationRequested ? new ServerEnd(ServerEndKind.Stopped) : null;
    }

    // Null for an exception that is a bug.
    private ServerEnd? EndOfStart(Exception e, CancellationToken stop) => e switch
    {
        OperationCanceledException when stop.IsCancellationRequested => new(ServerEndKind.Stopped),
        _ when e.GetBaseException() is OutOfMemoryException =>
            new(ServerEndKind.Failed, "the data does not fit into memory; see docs/operate/memory.md"),
        KeyStoreException => new(ServerEndKind.UnusableKeys, e.Message),
        StorageException => new(ServerEndKind.UnusableData, e.Message),
        IOException or SocketException => new(ServerEndKind.UnusablePort, StartChecks.WhyNoPort(reloader.Config, e)),
        _ => null,
    };

    private async Task ReloadUntilEndAsync(ServerHost host, CancellationToken stop)
    {
        using var ended = new CancellationTokenSource();
        var reloads = reloader.RunAsync(host, ended.Token);
        var stopped = Task.Delay(Timeout.InfiniteTimeSpan, stop);
        await Task.WhenAny(stopped, host.Failed, host.Restarts);
        await ended.CancelAsync();

        // The next start needs the result of a reload in progress. The end of the server does not wait for one.
        await Task.WhenAny(stopped, host.Failed, reloads);
    }
}

using Microsoft.Extensions.Logging;
using Quoll.Server.Status;

namespace Quoll.Server.Host;

/// <summary>A running server: its regular work, and its stop. <see cref="ServerStart"/> creates it.</summary>
internal sealed class ServerHost : IAsyncDisposable
{
    private readonly ServerParts _parts;
    private readonly IAsyncDisposable _admin;
    private readonly ILogger _logger;
    private readonly HeapTrimmer _trimmer = new();
    private readonly List<Timer> _timers = [];

    /// <summary>Null unless systemd waits for the server's reports.</summary>
    private readonly ServiceManager? _service;

    public ServerHost(ServerParts parts, IAsyncDisposable admin)
    {
        (_parts, _admin, _logger) = (parts, admin, parts.Context.Logger);
        var (peer, storage) = (parts.Peer, parts.Context.Config.Storage);
        var tick = TimeSpan.FromMilliseconds(Math.Clamp(peer.Options.TickTime / 4, 10, 500));
        _timers.Add(new Timer(_ => Tick(), null, tick, tick));
        _timers.Add(new Timer(_ => _ = TrimAsync(), null, HeapTrimmer.Interval, HeapTrimmer.Interval));
        if (storage.PurgeInterval > TimeSpan.Zero)
        {
            var purging = new Purging(peer.Directory, storage.SnapshotsKept, peer.Loop, _logger);
            _timers.Add(new Timer(_ => _ = purging.RunAsync(), null, TimeSpan.Zero, storage.PurgeInterval));
        }

        _service = ServiceManager.Start(Environment.GetEnvironmentVariable, parts.AskStatusAsync);
    }

    /// <inheritdoc cref="RunningPeer.Failed"/>
    public Task<Exception> Failed => _parts.Peer.Failed;

    /// <inheritdoc cref="ServerParts.Restarts"/>
    public Task Restarts => _parts.Restarts;

    /// <summary>Logs the server's state, for SIGQUIT.</summary>
    public async Task DescribeAsync()
    {
        if (Failed.IsCompleted)
            return;
        var (files, status) = (OpenFiles.Count(), await _parts.AskStatusAsync());
        var megabytes = GC.GetTotalMemory(false) >> 20;
        _logger.Describes(status.Mode, status.ToString(), files.Open, files.Max, ThreadPool.ThreadCount, megabytes);
    }

    /// <summary>Closes all connections in order, and returns once all received changes are on disk.</summary>
    public async Task StopAsync()
    {
        _logger.Stopping();
        if (!Restarts.IsCompleted)
            _service?.OnStopping();
        _service?.Dispose();
        await DisposeAsync();
        await _parts.Network.CloseAsync();
        await _admin.DisposeAsync();
        await _parts.Peer.StopAsync();
    }

    /// <summary>Ends the regular work.</summary>
    public async ValueTask DisposeAsync()
    {
        foreach (var timer in _timers)
            await timer.DisposeAsync();
    }

    private void Tick()
    {
        if (_parts.Certificates.LetIn())
            _parts.Peer.Loop.Post(peer => peer.OnCrowd());
        _parts.Peer.Tick();
        _parts.Context.Refusals.Audit?.Look();
        _parts.Network.Tick();
    }

    private async Task TrimAsync()
    {
        try
        {
            var loop = _parts.Peer.Loop;
            _trimmer.Look(await loop.AskAsync(peer => (peer.Introspection.Received, peer.Introspection.TreeMemory)));
        }
        catch (OperationCanceledException)
        {
            // The peer has failed: the server stops.
        }
    }
}

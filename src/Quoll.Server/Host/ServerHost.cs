using Microsoft.Extensions.Logging;
using Quoll.Hosting;
using Quoll.Server.Config;
using Quoll.Server.Loop;
using Quoll.Server.Status;
using Quoll.Server.Tls;
using Quoll.Storage;

namespace Quoll.Server.Host;

/// <summary>A running server: its regular work, and its stop. <see cref="ServerStart"/> creates it.</summary>
internal sealed class ServerHost : IAsyncDisposable
{
    /// <summary>A timer takes no longer period.</summary>
    private static readonly TimeSpan MaxPeriod = TimeSpan.FromDays(49);

    private readonly ServerParts _parts;
    private readonly IAsyncDisposable _admin;
    private readonly ILogger _logger;
    private readonly HeapTrimmer _trimmer = new();
    private readonly List<Timer> _timers = [];
    private readonly Timer _purging;
    private readonly FoundingWatch _founding;

    /// <summary>Null unless systemd waits for the server's reports.</summary>
    private readonly ServiceManager? _service;

    private bool _isClosed;

    public ServerHost(ServerParts parts, IAsyncDisposable admin)
    {
        (_parts, _admin, _logger) = (parts, admin, parts.Context.Logger);
        _founding = new FoundingWatch(parts);
        var tick = TimeSpan.FromMilliseconds(Math.Clamp(parts.Peer.Options.TickTime / 4, 10, 500));
        _timers.Add(new Timer(_ => Tick(), null, tick, tick));
        if (parts.Context.Share.OwnsHeap)
            _timers.Add(new Timer(_ => _ = TrimAsync(), null, HeapTrimmer.Interval, HeapTrimmer.Interval));
        var purge = new SerialJob(PurgeAsync);
        _purging = new Timer(_ => _ = purge.RequestAsync());
        SchedulePurges();
        _service = ServiceManager.Start(parts.Context.Share.Variable, parts.AskStatusAsync);
    }

    /// <inheritdoc cref="RunningPeer.Failed"/>
    public Task<Exception> Failed => _parts.Peer.Failed;

    /// <inheritdoc cref="ServerParts.Restarts"/>
    public Task Restarts => _parts.Restarts;

    /// <summary>The configuration in force.</summary>
    public ServerConfig Config => _parts.Context.Current();

    public PeerLoop Loop => _parts.Peer.Loop;

    public RevokedList Revoked => _parts.Certificates.Revoked.InForce;

    public Certificates Certificates => _parts.Certificates;

    /// <summary>Applies the <see cref="ReloadableKeys"/>. Returns the number of connections that it closes.</summary>
    public async Task<int> ReloadAsync(ServerConfig next)
    {
        var storage = Config.Storage;
        var closed = await _parts.Peer.ChangeOptionsAsync(PeerSettings.Of(next, _parts.Context.Share));
        closed += _parts.Certificates.Revoked.Reload(next.Tls.RevokedFile);
        _parts.Context.OnReloaded(next);
        if (Config.Storage != storage)
            SchedulePurges();
        return closed;
    }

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
        _isClosed = true;
        await _parts.Peer.StopAsync();
    }

    /// <summary>
    /// Closes the connections and the ports for HTTP after a failure, for a process that does not end at once.
    /// </summary>
    public async Task AbortAsync()
    {
        if (_isClosed)
            return;
        await _parts.Network.AbortAsync();
        await _admin.DisposeAsync();
    }

    /// <summary>Ends the regular work.</summary>
    public async ValueTask DisposeAsync()
    {
        foreach (var timer in _timers)
            await timer.DisposeAsync();
        await _purging.DisposeAsync();
    }

    private void SchedulePurges()
    {
        var interval = Config.Storage.PurgeInterval;
        if (interval > TimeSpan.Zero)
            _purging.Change(TimeSpan.Zero, interval < MaxPeriod ? interval : MaxPeriod);
        else
            _purging.Change(Timeout.Infinite, Timeout.Infinite);
    }

    /// <summary>Chooses the oldest snapshot that a running server keeps, and lets the peer delete the files before it.</summary>
    private async Task PurgeAsync()
    {
        var (directory, loop, keep) = (_parts.Peer.Directory, _parts.Peer.Loop, Config.Storage.SnapshotsKept);
        try
        {
            var last = await loop.AskAsync(peer => peer.LastProcessed);
            var oldest = await Task.Factory.StartNew(
                () => Retention.OldestToKeep(directory.Disk, directory.Snapshots, directory.Logs, keep, last),
                CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
            var isStillWanted = Config.Storage.PurgeInterval > TimeSpan.Zero && Config.Storage.SnapshotsKept <= keep;
            if (oldest is { } kept && isStillWanted)
                loop.Post(peer => peer.Purge(kept));
        }
        catch (OperationCanceledException)
        {
            // The peer has failed: the server stops.
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            _logger.PurgeFailed(e.Message);
        }
    }

    private void Tick()
    {
        if (_parts.Certificates.LetIn())
            _parts.Peer.Loop.Post(peer => peer.OnCrowd());
        _parts.Peer.Tick();
        _parts.Context.Refusals.Audit?.Look();
        _parts.Network.Tick();
        _founding.Look();
    }

    private async Task TrimAsync()
    {
        try
        {
            var (isIdle, treeMemory) = await _parts.Peer.Loop.AskAsync(
                peer => (_trimmer.WasIdle(peer.Introspection), peer.Introspection.TreeMemory));
            if (isIdle)
                _trimmer.Trim(treeMemory);
        }
        catch (OperationCanceledException)
        {
            // The peer has failed: the server stops.
        }
    }
}

using System.Diagnostics;
using System.Net;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.Logging;
using Quoll.Core;
using Quoll.Core.Quorum;
using Quoll.Hosting;
using Quoll.Server.Admin;
using Quoll.Server.Api;
using Quoll.Server.Audit;
using Quoll.Server.Backups;
using Quoll.Server.Clients;
using Quoll.Server.Config;
using Quoll.Server.Peers;
using Quoll.Server.Ports;
using Quoll.Server.Status;
using Quoll.Server.Tls;
using Quoll.Storage;

namespace Quoll.Server;

/// <summary>
/// A running server: the peer with its disk, clock and sockets. Starting recovers the data from disk and opens the ports. Stopping closes
/// all connections and leaves all received changes on disk.
/// </summary>
internal sealed class ServerHost : IAsyncDisposable
{
    private const long LeastPreallocated = 64 * 1024;
    private ServerConfig _config;
    private readonly ILoggerFactory _loggers;
    private readonly ILogger _logger;
    private readonly ServerCounters _counters = new();
    private readonly HeapTrimmer _trimmer = new();
    private readonly StrangerLog _strangers;
    private readonly TaskCompletionSource<Exception> _failed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _restored = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private DataDirectory? _directory;
    private LogThread? _log;
    private SnapshotThread? _snapshots;
    private DiskWatch? _diskWatch;
    private PeerLoop? _loop;
    private PeerPorts? _ports;
    private ClientListener? _listener;
    private AuditLog? _audit;
    private ServerPorts? _open;
    private LocalMembers? _members;
    private RejoinWatch? _rejoin;
    private readonly AdminPorts _admin = new();
    private Certificates? _certificates;
    private Timer? _ticks;
    private Timer? _purge;
    private Timer? _trim;
    private ServiceManager? _service;

    public ServerHost(ServerConfig config, ILoggerFactory loggers)
    {
        _config = config;
        _loggers = loggers;
        _logger = new RepeatLimit(loggers.CreateLogger("Quoll.Server"), () => PeerLoop.Now);
        _strangers = new StrangerLog(loggers.CreateLogger("Quoll.Server.Clients"));
    }

    /// <summary>Completes with the reason if the server cannot continue: its disk failed, or an invariant was broken.</summary>
    public Task<Exception> Failed => _failed.Task;

    /// <summary>Completes when a snapshot waits for the next start. The server confirms no more changes, and must be stopped.</summary>
    public Task Restored => _restored.Task;

    /// <summary>The addresses and ports for clients, the plain port first; known after the start.</summary>
    public IReadOnlyList<IPEndPoint> EndPoints { get; private set; } = [];

    /// <exception cref="StorageException">The data directory or the audit log can't be used.</exception>
    /// <exception cref="IOException">The port can't be opened.</exception>
    public async Task StartAsync(CancellationToken stop = default)
    {
        try
        {
            await OpenAsync(stop);
            _audit?.OnStart(succeeded: true);
        }
        catch
        {
            _audit?.OnStart(succeeded: false);
            throw;
        }
    }

    private async Task OpenAsync(CancellationToken stop)
    {
        var clock = Stopwatch.StartNew();
        _logger.Starting(ServerCounters.OwnVersion, _config.File ?? "defaults");
        _counters.Events.AddStart(PeerLoop.WallClock);
        var options = PeerSettings.Of(_config);
        _certificates = new Certificates(_config.Tls, _logger, TimeProvider.System);
        try
        {
            StartPeer(options);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new StorageException($"the data directory {_config.Storage.DataDir} can't be used: {e.Message}");
        }

        _counters.Security = () => _certificates.Figures().Concat(_ports?.Figures ?? []);
        await ListenAsync(stop);
        _ports?.Start();
        var served = new AdminSubject(Current, _counters, _directory!, () => EndPoints, _loop!, new Gate(Current, options, _strangers))
        {
            Restart = () =>
            {
                _listener!.AbortAll();
                _restored.TrySetResult();
            },
        };
        await _admin.OpenAsync(served, _certificates, _strangers, _loggers, _logger);
        var tick = TimeSpan.FromMilliseconds(Math.Clamp(options.TickTime / 4, 10, 500));
        _ticks = new Timer(_ => Tick(), null, tick, tick);
        _trim = new Timer(_ => _ = TrimAsync(), null, HeapTrimmer.Interval, HeapTrimmer.Interval);
        if (_config.Storage.PurgeInterval > TimeSpan.Zero)
        {
            var purging = new Purging(_directory!, _config.Storage.SnapshotsKept, _loop!, _logger);
            _purge = new Timer(_ => _ = purging.RunAsync(), null, TimeSpan.Zero, _config.Storage.PurgeInterval);
        }

        _logger.Serving(string.Join(" and ", EndPoints), (long)clock.Elapsed.TotalMilliseconds);
        _service = ServiceManager.Start(Environment.GetEnvironmentVariable, AskStatusAsync);
    }

    /// <summary>Logs the server's state, for SIGQUIT.</summary>
    public async Task DescribeAsync()
    {
        if (_loop is null || Failed.IsCompleted)
            return;
        var files = OpenFiles.Count();
        var status = await AskStatusAsync();
        _logger.Describes(status.Mode, status.ToString(), files.Open, files.Most, ThreadPool.ThreadCount, GC.GetTotalMemory(false) >> 20);
    }

    private Task<ServerStatus> AskStatusAsync() =>
        _loop!.AskAsync(peer => new ServerStatus(peer.Introspection, _counters, asking: 0));

    /// <summary>Closes all connections, and returns once all received changes are on disk.</summary>
    public async Task StopAsync()
    {
        _logger.Stopping();
        if (!Restored.IsCompleted)
            _service?.OnStopping();
        _service?.Dispose();
        await DisposeTimersAsync();
        await _admin.DisposeAsync();
        _listener?.AbortAll();
        if (_ports is not null)
        {
            await Departure.UntilFollowersAreLevelAsync(_loop!);
            await _ports.DisposeAsync();
        }

        if (_members is not null)
            await _members.StopAsync();
        if (_open is not null)
            await _open.CloseAsync();

        // All received changes are on disk when the log's thread has ended.
        _log?.Dispose();
        if (Failed.IsCompleted)
            return;

        // The second input is answered only after the effects of the first have reached the thread of the snapshots.
        await (_loop?.TellAsync(peer => peer.OnStopping()) ?? Task.CompletedTask);
        var zxid = _loop is { } loop ? await loop.AskAsync(peer => peer.LastProcessed.ToString()) : "an unknown state";
        _snapshots?.Dispose();
        _logger.Stopped(zxid);
    }

    public async ValueTask DisposeAsync()
    {
        await DisposeTimersAsync();
        _open?.Dispose();
        _certificates?.Dispose();
        _audit?.Dispose();
        _directory?.Dispose();
    }

    private async ValueTask DisposeTimersAsync()
    {
        if (_ticks is not null)
            await _ticks.DisposeAsync();
        if (_purge is not null)
            await _purge.DisposeAsync();
        if (_trim is not null)
            await _trim.DisposeAsync();
    }

    private void Tick()
    {
        _certificates!.ForPeers?.LetIn();
        _admin.LetIn();
        if (_certificates.ForClients?.LetIn() == true)
            _loop!.Tell(peer => peer.OnCrowd());
        _loop!.Post(new Input(InputKind.Tick));
        _diskWatch!.Look(_log!.WaitsFor);
        _audit?.Look();
        _listener!.EndThoseWhoLinger();
        _rejoin?.Look();
    }

    private void StartPeer(PeerOptions options)
    {
        _directory = new DataDirectory(_config.Storage, new FileDisk { DirectoryNotSynced = _logger.DirectoryNotSynced });
        _diskWatch = new DiskWatch(_logger, _counters, _directory.Logs);
        _counters.Directories = [("data", _directory.Snapshots), ("log", _directory.Logs)];
        var storage = _config.Storage;

        // The log always reserves some space ahead. This reveals a full disk in time, and distinguishes an interrupted log from one that
        // was closed.
        var ahead = Math.Max(storage.Log.PreAllocSize, LeastPreallocated);
        var files = new ServerFiles(_directory.Disk, _directory.Snapshots, _directory.Logs)
        {
            Log = storage.Log with { PreAllocSize = ahead },
            Compression = storage.Compression,
            TrustEmptySnapshot = storage.TrustEmptySnapshot,
        };
        var events = new FileEventLog(_logger, _counters);
        foreach (var aside in new PendingRestore(_directory).Install())
            events.OnSetAside(aside);
        var (state, report) = DirectoryOpener.Open(files, options, events);
        events.OnRead(state, report);
        if (report.Empty)
            EmptyDirectory.Check(_config, _directory, state, _logger);
        if (state.MissingLog is { } missing)
            _logger.LogMissing(missing);

        var written = _config.Quorum.Ensemble?.Version ?? 0;
        if (state.Members is { } members)
            TakeSaved(members);

        if (_config.Audit.Enabled)
        {
            _audit = new AuditLog(_config.Audit, _config.Storage.DataDir, _logger, OnAuditRoom);
            _strangers.Audit = _audit;
        }

        var peer = new QuorumPeer(options, state, PeerLoop.Now, PeerLoop.WallClock);
        StartDisk(peer, new LogLane(files, options, events), new SnapshotLane(files, events));
        if (_config.Quorum.Ensemble is not null)
        {
            _ports = new PeerPorts(_config, _loop!, files, _certificates!.ForPeers, _loggers);
            _loop!.Links = _ports.Links;
            _members = new LocalMembers(_config, written, MoveAsync, _logger);
            _ports.Links.ListChanged = _members.Take;
            _rejoin = new RejoinWatch(_directory.Snapshots, _loop);
        }

        // Also write one if there are only logs, so that the next start does not need snapshot.trust.empty.
        if (report.Snapshot is null && !state.IsLost)
            _snapshots!.WriteFirst(peer);

        // Start these threads last: from here on, any thread that posts an input may run the peer.
        _log!.Start();
        _snapshots!.Start();
    }

    // The list of the last reconfig counts, whatever the configuration says.
    private void TakeSaved(EnsembleConfig saved)
    {
        var configured = _config.Quorum.Ensemble;
        var file = Path.Combine(_directory!.Snapshots, MembersFile.Name);
        if (!_config.Quorum.ReconfigEnabled)
            return;
        _config = EnsembleLines.WithSaved(_config, saved);
        if (configured is not null && !saved.IsFromFile && EnsembleLines.Unused(configured, saved) is { } unused)
            _logger.ListNotUsed(unused, file);
    }

    private void StartDisk(QuorumPeer peer, LogLane log, SnapshotLane snapshots)
    {
        _log = new LogThread(log, _config.Storage.SlowSyncWarning)
        {
            OnFailure = Fail,
            OnSynced = _counters.AddSync,
            OnSlowSync = took =>
            {
                _counters.SlowSyncs++;
                _counters.Events.AddSlowSync(took, PeerLoop.WallClock);
                _logger.SlowSync((long)took.TotalMilliseconds);
            },
        };
        _snapshots = new SnapshotThread(snapshots) { OnWritten = _counters.AddSnapshot };
        _loop = new PeerLoop(peer, _log, _snapshots, OnNotice, Fail)
        {
            SlowClients = new SlowClients(_config.Listen.SessionlessTimeout) { OnExpired = () => _counters.SessionlessExpired++ },
            OnCutOff = connection => _logger.CutOff(connection.Client!.SessionId, connection.Address),
            OnTooLong = (connection, length) => _strangers.OnTooLong(connection.Address, length, _config.Limits.MaxFrame),
            OnAudited = _strangers.Take,
            Tickets = TicketDesk.Open(_config.Sasl, _config.Storage.DataDir, _logger),
        };
        _counters.SerialPercent = () => _loop.SerialPercent;
        _log.Loop = _loop;
        _log.Snapshots = _snapshots;
        _snapshots.Loop = _loop;
    }

    // The peer reads the newest state, because two changes may reach it in the wrong order.
    private void OnAuditRoom() => _loop!.Tell(peer => peer.OnAuditRoom(_audit!.HasRoom));

    private void OnNotice(Notice notice)
    {
        _counters.AddNotice(notice.Kind);
        _counters.Events.Add(notice, _config.Quorum.ServerId, PeerLoop.WallClock);
        if (notice is { Kind: NoticeKind.QuotaExceeded, Value: not 0, Text: { } what })
            _counters.AddQuotaRefusal(what[..what.IndexOf(':', StringComparison.Ordinal)]);
        if (notice.Kind == NoticeKind.HistoryConflict)
            _logger.HistoryConflict(ConflictText.Of(notice.Id, notice.Text!, _config));
        if (notice.Kind == NoticeKind.TreesDiffer)
            _logger.HistoryConflict(ConflictText.OfTrees(notice.Id, _config));
        _logger.Notice(notice);
    }

    private async Task ListenAsync(CancellationToken stop)
    {
        var words = new FourLetterWords(Current, _counters, _directory!, () => EndPoints);
        _listener = new ClientListener(_config, _loop!, words, _strangers, _certificates!.ForClients);
        _open = new ServerPorts(Sockets(), _loggers);
        await _open.OpenAsync(Ports(_listener), MayRetry, stop);
        EndPoints = [.. ClientPorts(_listener).Select(_open.EndPointOf)];

        bool MayRetry(Exception e, int attempt)
        {
            if (_config.Quorum is not { HasOthers: true, BindRetries: var most } || (most != 0 && attempt > most))
                return false;
            _logger.AddressMissing(e.Message);
            return true;
        }
    }

    private ServerConfig Current() =>
        _members is null ? _config : _config with { Quorum = _config.Quorum with { Ensemble = _members.List } };

    // A change of the ensemble has given this server another line.
    private async Task MoveAsync(Member self)
    {
        _config = EnsembleLines.WithLine(_config, self);
        _ports!.Move(self);
        _certificates!.ForPeers?.Stores.HostNames = [.. self.Addresses.Select(address => address.Host)];
        await _open!.ChangeAsync(Ports(_listener!));
        EndPoints = [.. ClientPorts(_listener!).Select(_open.EndPointOf)];
    }

    private List<Port> Ports(ClientListener listener) => [.. ClientPorts(listener), .. _ports?.All ?? []];

    private IEnumerable<Port> ClientPorts(ClientListener listener)
    {
        if (_config.Listen.Port is { } plain)
            yield return new Port("clients", _config.Listen.Address, plain, listener.OnConnectedAsync);
        if (_config.Tls.Port is { } secure)
            yield return new Port("clients with TLS", _config.Tls.Address, secure, listener.OnSecureConnectedAsync);
    }

    private IConnectionListenerFactory Sockets()
    {
        var sockets = KestrelSockets.Create(_loggers, options =>
        {
            options.UnsafePreferInlineScheduling = true;
            options.MaxReadBufferSize = 256 * 1024;
            options.MaxWriteBufferSize = 1024 * 1024;
            if (_config.Listen.Backlog > 0)
                options.Backlog = _config.Listen.Backlog;
        });
        var mostFiles = OpenFiles.Count().Most;
        int[] forClients = [.. ClientPorts(_listener!).Select(port => port.Number)];
        return mostFiles < 0 ? sockets : new DescriptorReserve(sockets, forClients, mostFiles, () =>
        {
            _counters.ConnectionsRejected++;
            _strangers.OnDescriptorsShort(mostFiles);
        });
    }

    private async Task TrimAsync()
    {
        try
        {
            _trimmer.Look(await _loop!.AskAsync(peer => (peer.Introspection.Received, peer.Introspection.TreeMemory)));
        }
        catch (OperationCanceledException)
        {
            // The peer has failed: the server stops.
        }
    }

    private void Fail(Exception e)
    {
        _logger.Failed(e is IOException ? "its disk failed" : "an internal check failed", e);
        if (e is FilesDeletedException or DirectoryNotFoundException)
            new Rescue(_loop!, _directory!, _logger).Run(_config.Quorum.Ensemble);
        _failed.TrySetResult(e);
    }
}

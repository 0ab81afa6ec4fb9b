using System.Diagnostics;
using Microsoft.Extensions.Logging;
using Quoll.Server.Audit;
using Quoll.Server.Config;
using Quoll.Server.Files;
using Quoll.Server.Loop;
using Quoll.Server.Status;
using Quoll.Server.Tls;
using Quoll.Storage;

namespace Quoll.Server.Host;

/// <summary>Builds the parts of a server in order. Owns those with files or ports, also if the start fails.</summary>
internal sealed class ServerStart(ServerConfig config, ILoggerFactory loggers) : IDisposable
{
    private readonly ServerContext _context = new(config, loggers);
    private readonly Stack<IDisposable> _owned = [];

    /// <summary>Recovers the data from disk, and opens the ports.</summary>
    /// <param name="openAdmin">Opens the ports for HTTP. The host closes them first when it stops.</param>
    /// <param name="stop">Cancels the wait for an address.</param>
    /// <exception cref="StorageException">The data directory or the audit log can't be used.</exception>
    /// <exception cref="IOException">A port can't be opened.</exception>
    public async Task<ServerHost> RunAsync(Func<ServerParts, Task<IAsyncDisposable>> openAdmin, CancellationToken stop)
    {
        var clock = Stopwatch.StartNew();
        _context.Logger.Starting(ServerCounters.OwnVersion, config.File ?? "defaults");
        _context.Counters.Events.AddStart(PeerLoop.WallClock);
        try
        {
            var parts = Build(Own(new Certificates(config.Tls, _context.Logger, TimeProvider.System)));
            await parts.Network.OpenAsync(stop);
            var admin = await openAdmin(parts);
            _context.Logger.Serving(string.Join(" and ", parts.Network.EndPoints), clock.ElapsedMilliseconds);
            var host = new ServerHost(parts, admin);
            _context.Refusals.Audit?.OnStart(succeeded: true);
            return host;
        }
        catch
        {
            _context.Refusals.Audit?.OnStart(succeeded: false);
            throw;
        }
    }

    public void Dispose()
    {
        while (_owned.TryPop(out var part))
            part.Dispose();
    }

    private ServerParts Build(Certificates certificates)
    {
        try
        {
            var disk = new FileDisk { DirectoryNotSynced = _context.Logger.DirectoryNotSynced };
            var peer = new RunningPeer(_context, Own(new DataDirectory(config.Storage, disk)), PeerSettings.Of(config));
            if (config.Audit.Enabled)
                OpenAudit(peer.Loop);
            var network = Own(new Network(_context, peer, certificates, config.Quorum.Ensemble?.Version ?? 0));
            peer.Start();
            return new ServerParts(_context, peer, network, certificates);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new StorageException($"the data directory {config.Storage.DataDir} can't be used: {e.Message}");
        }
    }

    private void OpenAudit(PeerLoop loop)
    {
        var refusals = _context.Refusals;
        refusals.Audit = Own(new AuditLog(config.Audit, config.Storage.DataDir, _context.Logger, OnCapacityChanged));

        // The peer reads the newest state, because two changes may reach it in the wrong order.
        void OnCapacityChanged() => loop.Post(peer => peer.OnAuditCapacity(refusals.Audit!.HasCapacity));
    }

    private T Own<T>(T part)
        where T : IDisposable
    {
        _owned.Push(part);
        return part;
    }
}

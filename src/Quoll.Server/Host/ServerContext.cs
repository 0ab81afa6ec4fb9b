using Microsoft.Extensions.Logging;
using Quoll.Core;
using Quoll.Core.Quorum;
using Quoll.Server.Clients;
using Quoll.Server.Config;
using Quoll.Server.Loop;
using Quoll.Server.Peers;
using Quoll.Server.Status;

namespace Quoll.Server.Host;

/// <summary>The configuration, the logs and the counters that all parts of a server share.</summary>
internal sealed class ServerContext(ServerConfig config, ILoggerFactory loggers)
{
    private readonly Lock _changing = new();
    private volatile EnsembleConfig? _changedMembers;

    /// <summary>The configuration of the start, with all reloads and this server's current line.</summary>
    public ServerConfig Config { get; private set; } = config;

    public ILoggerFactory Loggers { get; } = loggers;

    public ProcessShare Share { get; init; } = ProcessShare.Whole;

    public ILogger Logger { get; } = new RepeatLimit(loggers.CreateLogger("Quoll.Server"), () => PeerLoop.Now);

    public RefusalLog Refusals { get; } = new(loggers.CreateLogger("Quoll.Server.Clients"));

    public ServerCounters Counters { get; } = new();

    public ClosedConnections Closed => field ??= new(Counters, Logger, Refusals, Config.Limits.MaxFrame);

    /// <summary>The configuration with the current members of the ensemble.</summary>
    public ServerConfig Current() =>
        _changedMembers is { } members ? Config with { Quorum = Config.Quorum with { Ensemble = members } } : Config;

    /// <summary>The members of the last <c>reconfig</c> count, whatever the configuration file says.</summary>
    public void OnMembersRead(EnsembleConfig saved, string file)
    {
        var configured = Config.Quorum.Ensemble;
        if (!Config.Quorum.ReconfigEnabled)
            return;
        Config = EnsembleLines.WithSaved(Config, saved);
        if (configured is not null && EnsembleLines.Unused(configured, Config.Quorum.Ensemble!) is { } unused)
            Logger.ConfigNotUsed(unused, file);
    }

    public void OnMembersChanged(EnsembleConfig members) => _changedMembers = members;

    public void OnMoved(Member self)
    {
        lock (_changing)
            Config = EnsembleLines.WithLine(Config, self);
    }

    public void OnReloaded(ServerConfig next)
    {
        lock (_changing)
            Config = ReloadableKeys.Merge(Config, next);
    }

    public void OnNotice(Notice notice)
    {
        Counters.AddNotice(notice.Kind);
        Counters.Events.Add(notice, Config.Quorum.ServerId, PeerLoop.WallClock);
        if (notice.Quota is { IsHard: true } quota)
            Counters.AddQuotaRefusal(quota.Path);
        if (notice.Reason is { } reason)
            Closed.Add(reason, notice);
        NoticeLog.Write(Logger, notice, Config);
    }
}

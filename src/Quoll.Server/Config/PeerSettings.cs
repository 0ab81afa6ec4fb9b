using System.Security.Cryptography;
using Quoll.Core;

namespace Quoll.Server.Config;

/// <summary>Translates a server's configuration for its peer.</summary>
internal static class PeerSettings
{
    /// <summary>The peer has <c>initLimit</c> and <c>syncLimit</c> as 32-bit milliseconds, and doubles them.</summary>
    private const int MaxLimit = int.MaxValue / 2;

    /// <summary>The memory that .NET lets the heap take: the machine's, or three quarters of a container's.</summary>
    public static long Heap => ProcessMemory.Own.MaxHeap;

    public static PeerOptions Of(ServerConfig config) => Of(config, ProcessShare.Whole);

    public static PeerOptions Of(ServerConfig config, ProcessShare share) =>
        Of(config, share, share.Memory(config.Limits.TreeSize).Divide(config.Limits.TreeSize));

    private static PeerOptions Of(ServerConfig config, ProcessShare share, MemoryLimits memory) => config.Peer with
    {
        LetsSessionsExpireWhenFull = share.HasOwnClient,
        Memory = memory,
        OutstandingBytesLimit = memory.Requests,
        Seed = BitConverter.ToUInt64(Guid.NewGuid().ToByteArray()),
        Ensemble = config.Quorum.Ensemble,
        OwnLine = config.Quorum.OwnLine,
        ServerId = config.Quorum.Ensemble is null ? 1 : config.Quorum.ServerId,
        LocalSessions = config.Quorum.HasLocalSessions,
        ElectionAlg = config.Quorum.ElectionAlg,
        ReconfigEnabled = config.Quorum.ReconfigEnabled,
        InitLimit = Math.Min(config.Quorum.InitLimit, MaxLimit / config.Peer.TickTime),
        SyncLimit = Math.Min(config.Quorum.SyncLimit, MaxLimit / config.Peer.TickTime),
        FollowersServeObservers = config.Quorum.ObserverMasterPort > 0,
        MaxTxn = config.Limits.MaxTxn,
        AcceptsCertificates = config.Tls.ForClients,
        Audits = config.Audit.Scope,
        EnforcedAuthSchemes = config.Auth.Enforced ? config.Auth.EnforcedSchemes : [],
        Sasl = config.Sasl.ToOptions(RandomNumberGenerator.GetBytes(32)),
    };
}

using System.Buffers.Binary;
using Quoll.Core.Quorum;
using Quoll.Protocol.Records;

namespace Quoll.Core.Zab;

/// <summary>
/// Tells the leader with which voters a follower has no connection for elections. The follower probably could not
/// follow one of them after a handover.
/// </summary>
internal sealed class UnreachedVoters(Ensemble ensemble, long leader)
{
    private long[]? _connected;
    private EnsembleConfig? _config;
    private long[] _reported = [];

    /// <summary>Returns null for malformed data.</summary>
    public static long[]? Read(ReadOnlySpan<byte> data)
    {
        var servers = new long[data.Length / sizeof(long)];
        for (var i = 0; i < servers.Length; i++)
            servers[i] = BinaryPrimitives.ReadInt64BigEndian(data[(i * sizeof(long))..]);
        return data.Length % sizeof(long) == 0 ? servers : null;
    }

    /// <summary>Each step calls this, so it allocates nothing while nothing changes.</summary>
    public void ReportChange(Link link)
    {
        if (_connected == ensemble.ElectionPeers && ReferenceEquals(_config, ensemble.Config))
            return;
        (_connected, _config) = (ensemble.ElectionPeers, ensemble.Config);
        long[] unreached = [.. _config.Voters.Except([ensemble.Self, leader, .. _connected]).Order()];
        if (unreached.SequenceEqual(_reported))
            return;
        _reported = unreached;
        var data = new byte[unreached.Length * sizeof(long)];
        for (var i = 0; i < unreached.Length; i++)
            BinaryPrimitives.WriteInt64BigEndian(data.AsSpan(i * sizeof(long)), unreached[i]);
        ensemble.Peers.Send(link, PacketType.Unreached, default, data);
    }
}

using Quoll.Protocol.Jute;
using Quoll.Protocol.Records;

namespace Quoll.Core.Quorum;

/// <summary>
/// The features of ClickHouse Keeper that each server had when it last joined a leader. The table outlives elections,
/// so that a server that is down takes no feature away.
/// </summary>
internal sealed class MemberFeatures
{
    /// <summary>Servers that are not members yet are kept, too, while there are no more rows than this.</summary>
    private const int MaxRows = 1024;

    private const KeeperFeatures Usual = KeeperFeatures.FilteredList | KeeperFeatures.MultiRead
        | KeeperFeatures.CheckNotExists | KeeperFeatures.CreateIfNotExists | KeeperFeatures.RemoveRecursive
        | KeeperFeatures.PersistentWatches | KeeperFeatures.CreateWithStats | KeeperFeatures.CreateContainer;

    private readonly Dictionary<long, KeeperFeatures> _rows = [];
    private readonly Membership? _members;
    private readonly long _self;

    private MemberFeatures(PeerOptions options, Membership? members)
    {
        (_self, _members) = (options.ServerId, members);
        _rows[_self] = options.ExtendedTypesEnabled ? Usual | KeeperFeatures.CreateTtl : Usual;
    }

    /// <summary>The features that this server and all members have.</summary>
    public KeeperFeatures OfAll => Members.Aggregate(Own, (all, member) => all & _rows.GetValueOrDefault(member));

    public KeeperFeatures Own => _rows[_self];

    private IEnumerable<long> Members => _members?.Current.Members.Keys ?? Enumerable.Empty<long>();

    /// <summary>Null if this server has the extensions off.</summary>
    /// <param name="options">This server's options.</param>
    /// <param name="members">Null for a standalone server.</param>
    public static MemberFeatures? Of(PeerOptions options, Membership? members) =>
        options.ClickHouseExtensions ? new MemberFeatures(options, members) : null;

    public static ReadOnlySpan<byte> Encode(params IEnumerable<FeaturesRow> rows)
    {
        var bytes = new System.Buffers.ArrayBufferWriter<byte>();
        foreach (var row in rows)
            bytes.WriteRecord(row);
        return bytes.WrittenSpan;
    }

    public ReadOnlySpan<byte> EncodeAll() => Encode(_rows.Select(row => new FeaturesRow(row.Key, (int)row.Value)));

    /// <summary>Returns true if that is news.</summary>
    public bool Set(FeaturesRow row)
    {
        if (row.Server == _self || _rows.GetValueOrDefault(row.Server) == (KeeperFeatures)row.Features)
            return false;
        if (_rows.Count >= MaxRows)
            Forget(_rows.Keys.Except(Members));
        _rows[row.Server] = (KeeperFeatures)row.Features;
        return true;
    }

    /// <summary>Takes the leader's table. False if it is malformed.</summary>
    public bool TryReplace(ReadOnlySpan<byte> rows)
    {
        Clear();
        var reader = new JuteReader(rows);
        while (!reader.AtEnd)
            Set(FeaturesRow.Read(ref reader));
        return !reader.Malformed;
    }

    public void Clear() => Forget(_rows.Keys);

    private void Forget(IEnumerable<long> servers)
    {
        foreach (var server in servers.Where(server => server != _self).ToList())
            _rows.Remove(server);
    }
}

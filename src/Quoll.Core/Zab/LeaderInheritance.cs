using System.Text;
using Quoll.Protocol;
using Quoll.Protocol.Records;

namespace Quoll.Core.Zab;

/// <summary>What a learner knows of its leader's <c>inheritAcls</c>.</summary>
/// <param name="ensemble">This server.</param>
/// <param name="master">Null for Apache's server.</param>
internal sealed class LeaderInheritance(Ensemble ensemble, LeaderInfo? master)
{
    private AclInheritance? _received;
    private int _unconfirmed;

    /// <summary>
    /// Null under Apache's server. A Quoll server that does not say is taken to have this one's value.
    /// </summary>
    public AclInheritance? Value => master is { OffersInheritance: false } ? ensemble.InheritAcls() : _received;

    public void Ask(Link link)
    {
        if (master is { OffersInheritance: true })
            ensemble.Peers.Send(link, PacketType.InheritAcls, default);
    }

    /// <summary>False if the value is malformed.</summary>
    public bool TryReplace(ReadOnlySpan<byte> value)
    {
        _unconfirmed++;
        return AclInheritance.TryParse(Encoding.UTF8.GetString(value), out _received);
    }

    /// <summary>Tells the master that no client of this server relies on an earlier value any more.</summary>
    public void Confirm(Link link)
    {
        for (; _unconfirmed > 0; _unconfirmed--)
            ensemble.Peers.Send(link, PacketType.InheritAcls, default);
    }
}

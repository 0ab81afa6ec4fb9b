using System.Net;

namespace Quoll.Server.Ports;

/// <summary>The purpose of a port.</summary>
internal enum PortKind
{
    Clients,
    SecureClients,
    Quorum,
    Elections,
    Observers,

    /// <summary>The UDP port of <c>electionAlg=0</c>.</summary>
    ElectionDatagrams,
}

/// <summary>A port to listen on.</summary>
/// <param name="Kind">The purpose of the port.</param>
/// <param name="Address">The address; null for every address.</param>
/// <param name="Number">The port; 0 lets the system choose one.</param>
internal sealed record Port(PortKind Kind, IPAddress? Address, int Number)
{
    public bool IsTcp => Kind != PortKind.ElectionDatagrams;

    public bool IsForClients => Kind is PortKind.Clients or PortKind.SecureClients;

    /// <summary>True if the system would not open both ports.</summary>
    public bool Overlaps(Port other)
    {
        var sharesAddress = Address is null || other.Address is null || Address.Equals(other.Address);
        return sharesAddress && Number != 0 && (Number, IsTcp) == (other.Number, other.IsTcp);
    }

    public override string ToString() => $"{new IPEndPoint(Address ?? IPAddress.Any, Number)}";
}

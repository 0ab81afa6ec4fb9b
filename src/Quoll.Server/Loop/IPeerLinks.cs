using Quoll.Core;

namespace Quoll.Server.Loop;

/// <summary>The connections to other servers, as the loop drives them on the peer's turn.</summary>
internal interface IPeerLinks
{
    /// <summary>Carries out the effects for other servers.</summary>
    void Take(PeerLane lane);

    /// <summary>Passes an event of a link to the peer.</summary>
    void Take(in Input input, QuorumPeer peer);

    /// <summary>Offers the peer the bytes that it has not accepted yet.</summary>
    void Retry(QuorumPeer peer);

    void OnTick();
}

using Quoll.Core;
using Quoll.Core.Quorum;

namespace Quoll.Server.Peers;

/// <summary>The transport for leader elections: connections or datagrams.</summary>
internal interface IElectionPort : IAsyncDisposable
{
    /// <summary>Starts the transport, which runs until it is disposed of.</summary>
    void Start();

    /// <summary>On the loop: takes the ensemble configuration, which can change while the server runs.</summary>
    void TakeMembers(IEnumerable<Member> members);

    /// <summary>On the loop: sends the peer's message.</summary>
    void Take(in PeerEffect effect, ReadOnlySpan<byte> bytes);
}

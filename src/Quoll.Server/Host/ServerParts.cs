using Quoll.Server.Status;
using Quoll.Server.Tls;

namespace Quoll.Server.Host;

/// <summary>The parts of a server that has read its data and opened its ports.</summary>
internal sealed record ServerParts(ServerContext Context, RunningPeer Peer, Network Network, Certificates Certificates)
{
    private readonly TaskCompletionSource _restarts = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Completes when the server must be stopped, and started again. It confirms no more changes.</summary>
    public Task Restarts => _restarts.Task;

    /// <summary>Closes the connections of clients, and asks for a new start.</summary>
    public void Restart()
    {
        Network.AbortClients();
        _restarts.TrySetResult();
    }

    public Task<ServerStatus> AskStatusAsync() =>
        Peer.Loop.AskAsync(peer => new ServerStatus(peer.Introspection, Context.Counters, asking: 0));
}

using Quoll.Protocol.Records;

namespace Quoll.Client.Requests;

/// <summary>A client, with its caller's token and the caller's choice of what happens in an outage.</summary>
internal interface IRequester
{
    ZooKeeperClient Client { get; }

    CancellationToken Cancellation { get; }

    /// <summary>Returns the current session or the next one. Throws when the caller no longer waits for one.</summary>
    ValueTask<ZooKeeperSession> GetSessionAsync();

    ValueTask<Stat?> ExistsAsync(string path);
}

/// <summary>Fails as the client's own methods do.</summary>
internal sealed record NoRetry(ZooKeeperClient Client, CancellationToken Cancellation) : IRequester
{
    public ValueTask<ZooKeeperSession> GetSessionAsync() => Client.GetSessionAsync(Cancellation);

    public ValueTask<Stat?> ExistsAsync(string path) => Client.ExistsAsync(path, Cancellation);
}

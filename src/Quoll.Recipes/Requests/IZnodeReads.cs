using Quoll.Client;
using Quoll.Protocol.Records;

namespace Quoll.Recipes.Requests;

/// <summary>The reads that a status needs. The server's console makes them without a session.</summary>
internal interface IZnodeReads
{
    DateTimeOffset Now { get; }

    /// <summary>The names of the children; none if the parent does not exist.</summary>
    Task<string[]> ListAsync(string parent);

    ValueTask<List<(string Path, Znode Znode)>> GetChildrenAsync(string parent);

    Task<Znode?> GetAsync(string path);

    Task<Stat?> StatAsync(string path);
}

internal static class ZnodeReads
{
    /// <summary>The result of a read; null if an ACL has refused it.</summary>
    public static async Task<T?> UnlessHiddenAsync<T>(this Task<T?> read)
        where T : struct
    {
        try
        {
            return await read.ConfigureAwait(false);
        }
        catch (NoAuthException)
        {
            return null;
        }
    }
}

/// <summary>The reads of a status through a client, with <see cref="Retries.RetryUntilTimeout"/>.</summary>
internal sealed class ClientReads(ZooKeeperClient client, CancellationToken cancellation) : IZnodeReads
{
    private readonly Retry _retry = client.RetryUntilTimeout(cancellation);

    public DateTimeOffset Now => client.Options.TimeProvider.GetUtcNow();

    public Task<string[]> ListAsync(string parent) => _retry.ListAsync(parent).AsTask();

    public ValueTask<List<(string Path, Znode Znode)>> GetChildrenAsync(string parent) =>
        _retry.ReadChildrenAsync(parent);

    public Task<Znode?> GetAsync(string path) => _retry.TryGetAsync(path).AsTask();

    public Task<Stat?> StatAsync(string path) => _retry.ExistsAsync(path).AsTask();
}

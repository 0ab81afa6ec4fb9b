using Quoll.Client;
using Quoll.Client.Requests;
using Quoll.Protocol;
using Quoll.Protocol.Records;

namespace Quoll.Recipes.Requests;

/// <summary>The three retries, each named after its limit. See <c>docs/internals/recipes.md</c>.</summary>
internal static class Retries
{
    /// <summary>
    /// Retries until the session ends, and then throws <see cref="SessionExpiredException"/>. Use a client that is
    /// bound to a session: any other first waits for a session if it has none, without a limit.
    /// </summary>
    public static Retry RetryInSession(this ZooKeeperClient client, CancellationToken cancellation = default) =>
        new(client, RetryLimit.Session, cancellation);

    /// <summary>
    /// Retries in the next session, too. Throws <see cref="RequestTimeoutException"/> when the client has been without
    /// a session for its request timeout.
    /// </summary>
    public static Retry RetryUntilTimeout(this ZooKeeperClient client, CancellationToken cancellation) =>
        new(client, RetryLimit.Timeout, cancellation);

    /// <summary>Retries in all later sessions, until the token fires or the client is disposed of.</summary>
    public static Retry RetryForever(this ZooKeeperClient client, CancellationToken cancellation) =>
        new(client, RetryLimit.None, cancellation);
}

internal enum RetryLimit
{
    Session,
    Timeout,
    None,
}

/// <summary>
/// Repeats a request after each error that <see cref="RequestErrors.IsTransient"/> accepts, up to a limit, and throws
/// all other errors. The request must do no harm if it is made twice.
/// </summary>
internal sealed class Retry(ZooKeeperClient client, RetryLimit limit, CancellationToken cancellation) : IRequester
{
    public ZooKeeperClient Client => client;

    public CancellationToken Cancellation => cancellation;

    public async ValueTask<T> RunAsync<T>(Func<CancellationToken, ValueTask<T>> request)
    {
        RetryPauses? pauses = null;
        while (true)
        {
            if (limit == RetryLimit.Timeout)
                await GetSessionAsync().ConfigureAwait(false);
            try
            {
                return await request(cancellation).ConfigureAwait(false);
            }
            catch (ZooKeeperException e) when (e.IsTransient())
            {
                cancellation.ThrowIfCancellationRequested();
                await (pauses ??= new RetryPauses(client)).PauseAsync(cancellation).ConfigureAwait(false);
            }
            catch (SessionExpiredException) when (limit != RetryLimit.Session)
            {
                await GetSessionAsync().ConfigureAwait(false);
            }
        }
    }

    /// <summary>Returns the current session, and waits for the next one if there is none.</summary>
    /// <exception cref="SessionExpiredException">The client is bound to a session, which has ended.</exception>
    /// <exception cref="ObjectDisposedException">The client was disposed of.</exception>
    /// <exception cref="NoAuthException">The credentials were refused.</exception>
    public async ValueTask<ZooKeeperSession> GetSessionAsync()
    {
        while (true)
        {
            try
            {
                return await client.GetSessionAsync(cancellation).ConfigureAwait(false);
            }
            catch (ConnectionLossException e)
            {
                if (limit == RetryLimit.Timeout)
                    throw new RequestTimeoutException(e.Outcome, e.Path, e.Message);
            }
        }
    }

    public async ValueTask RunAsync(Func<CancellationToken, ValueTask> request) => await RunAsync(async token =>
    {
        await request(token).ConfigureAwait(false);
        return true;
    }).ConfigureAwait(false);

    /// <summary>Runs several reads in one session, and all of them again if that session ends.</summary>
    public ValueTask<T> InOneSessionAsync<T>(Func<Retry, ValueTask<T>> reads) => RunAsync(async token =>
    {
        var bound = client.InSession(await GetSessionAsync().ConfigureAwait(false));
        return await reads(bound.RetryInSession(token)).ConfigureAwait(false);
    });

    public ValueTask SyncAsync(string path) => RunAsync(token => client.SyncAsync(path, token));

    public ValueTask<Stat?> ExistsAsync(string path) => RunAsync(token => client.ExistsAsync(path, token));

    public ValueTask<Znode?> TryGetAsync(string path) => RunAsync(token => client.TryGetAsync(path, token));

    public ValueTask<Znode> GetAsync(string path) => RunAsync(token => client.GetAsync(path, token));

    public ValueTask<ZnodeAcl> GetAclAsync(string path) => RunAsync(token => client.GetAclAsync(path, token));

    /// <summary>Returns the names of the children; none if the parent does not exist.</summary>
    public async ValueTask<string[]> ListAsync(string parent) =>
        (await RunAsync(token => client.TryGetChildrenAsync(parent, token)).ConfigureAwait(false))?.Names ?? [];

    /// <summary>Reads the children that exist and may be read, with their data; none without the parent.</summary>
    public async ValueTask<List<(string Path, Znode Znode)>> ReadChildrenAsync(string parent)
    {
        var paths = (await ListAsync(parent).ConfigureAwait(false)).Select(name => ZnodePaths.Join(parent, name));
        var reads = this.ReadZnodesAsync(paths, path => path, path => TryGetAsync(path).AsTask().UnlessHiddenAsync());
        var found = new List<(string, Znode)>();
        await foreach (var (path, read) in reads.ConfigureAwait(false))
        {
            if (read is { } znode)
                found.Add((path, znode));
        }

        return found;
    }

    public ValueTask<CreateResult?> TryCreateAsync(string path, ReadOnlyMemory<byte> data, CreateOptions options) =>
        RunAsync(token => client.TryCreateAsync(path, data, options, token));

    public ValueTask<bool> TryDeleteAsync(string path, int version = -1) =>
        RunAsync(token => client.TryDeleteAsync(path, version, token));

    public ValueTask<Watched<Stat?>> ExistsAndWatchAsync(string path) =>
        RunAsync(token => client.ExistsAndWatchAsync(path, token));

    public ValueTask<WatchSubscription> WatchTreeAsync(string path) =>
        RunAsync(token => client.WatchAsync(path, WatchMode.PersistentRecursive, token));

    /// <summary>Reads a znode and watches it; null, and no watch, if it does not exist.</summary>
    public ValueTask<Watched<Znode>?> TryGetAndWatchAsync(string path) =>
        UnlessMissingAsync(token => client.GetAndWatchAsync(path, token));

    /// <summary>Reads a znode's children and watches them; null, and no watch, if the znode does not exist.</summary>
    public ValueTask<Watched<ZnodeChildren>?> TryGetChildrenAndWatchAsync(string path) =>
        UnlessMissingAsync(token => client.GetChildrenAndWatchAsync(path, token));

    /// <summary>Reads and watches a znode that may be missing. Its deletion leaves no unused watch.</summary>
    public async ValueTask<Watched<T?>> ReadAndWatchAsync<T>(string path, Func<Retry, ValueTask<Watched<T>?>> read)
        where T : struct
    {
        while (true)
        {
            if (await read(this).ConfigureAwait(false) is { } there)
                return new(there.Value, there.Watch);
            var absent = await ExistsAndWatchAsync(path).ConfigureAwait(false);
            if (absent.Value is null)
                return new(null, absent.Watch);
            absent.Watch.Dispose();
        }
    }

    /// <summary>True also if an ACL refuses the question, which a server does only for a znode that exists.</summary>
    public async ValueTask<bool> IsThereAsync(string path)
    {
        try
        {
            return await ExistsAsync(path).ConfigureAwait(false) is not null;
        }
        catch (NoAuthException e) when (e.Error == ErrorCode.NoAuth)
        {
            return true;
        }
    }

    private async ValueTask<T?> UnlessMissingAsync<T>(Func<CancellationToken, ValueTask<T>> read)
        where T : struct
    {
        try
        {
            return await RunAsync(read).ConfigureAwait(false);
        }
        catch (NoNodeException)
        {
            return null;
        }
    }
}

using Quoll.Client;
using Quoll.Recipes.Queueing;

namespace Quoll.Recipes.Watching;

/// <summary>Requests that continue in the next session, for as long as there is a client.</summary>
internal static class Sessions
{
    /// <summary>The current session; waits for the next one if there is none, with no time limit.</summary>
    /// <exception cref="SessionExpiredException">The client is bound to a session, which has ended.</exception>
    /// <exception cref="ObjectDisposedException">The client was disposed of.</exception>
    /// <exception cref="NoAuthException">The credentials were refused.</exception>
    public static async ValueTask<ZooKeeperSession> NextAsync(ZooKeeperClient client, CancellationToken cancellation)
    {
        while (true)
        {
            try
            {
                return await client.GetSessionAsync(cancellation).ConfigureAwait(false);
            }
            catch (ConnectionLossException)
            {
                // GetSessionAsync waits no longer than the request timeout. Wait again.
            }
        }
    }

    /// <summary>Repeats a read until it is answered, in the next session if need be.</summary>
    /// <inheritdoc cref="NextAsync" path="/exception"/>
    public static async ValueTask<T> ReadAsync<T>(
        this ZooKeeperClient client, Func<CancellationToken, ValueTask<T>> read, CancellationToken cancellation)
    {
        while (true)
        {
            try
            {
                return await client.RepeatAsync(read, cancellation).ConfigureAwait(false);
            }
            catch (SessionExpiredException)
            {
                await NextAsync(client, cancellation).ConfigureAwait(false);
            }
        }
    }

    /// <summary>Repeats a read as <see cref="ReadAsync"/> does, but waits only a limited time for a session.</summary>
    /// <inheritdoc cref="ZooKeeperClient.GetSessionAsync" path="/exception"/>
    public static async ValueTask<T> ReadSoonAsync<T>(
        this ZooKeeperClient client, Func<CancellationToken, ValueTask<T>> read, CancellationToken cancellation)
    {
        var attempts = new RetryPauses(client);
        while (true)
        {
            await client.GetSessionAsync(cancellation).ConfigureAwait(false);
            try
            {
                return await read(cancellation).ConfigureAwait(false);
            }
            catch (ZooKeeperException e) when (e is SessionExpiredException || Retry.Passes(e))
            {
                await attempts.PauseAsync(cancellation).ConfigureAwait(false);
            }
        }
    }

    /// <summary>The same for a call that stands for one request, and so fails as a request does.</summary>
    /// <exception cref="RequestTimeoutException">No server has answered in time.</exception>
    public static async ValueTask<T> AskAsync<T>(
        this ZooKeeperClient client, Func<CancellationToken, ValueTask<T>> read, CancellationToken cancellation)
    {
        try
        {
            return await client.ReadSoonAsync(read, cancellation).ConfigureAwait(false);
        }
        catch (ConnectionLossException e)
        {
            throw new RequestTimeoutException(e.Outcome, e.Path, e.Message);
        }
    }

    /// <summary>The same for a request without a result, which does no harm if it is made twice.</summary>
    public static async ValueTask AskAsync(
        this ZooKeeperClient client, Func<CancellationToken, ValueTask> request, CancellationToken cancellation) =>
        await client.AskAsync(
            async token =>
            {
                await request(token).ConfigureAwait(false);
                return true;
            },
            cancellation).ConfigureAwait(false);

    /// <summary>Reads a znode and sets a watch that fires when the result changes; null if the znode does not exist.</summary>
    /// <remarks>
    /// Reading a missing znode sets no watch; only the following exists request does. So deletions leave no unused watches on the server.
    /// </remarks>
    public static async ValueTask<Watched<T?>> ReadAndWatchAsync<T>(
        ZooKeeperClient client, string path, Func<ZooKeeperClient, string, CancellationToken, ValueTask<Watched<T>?>> read,
        CancellationToken cancellation)
        where T : struct
    {
        while (true)
        {
            if (await read(client, path, cancellation).ConfigureAwait(false) is { } there)
                return new(there.Value, there.Watch);
            var absent = await client.RepeatAsync(token => client.ExistsAndWatchAsync(path, token), cancellation).ConfigureAwait(false);
            if (absent.Value is null)
                return new(null, absent.Watch);
            absent.Watch.Dispose();
        }
    }
}

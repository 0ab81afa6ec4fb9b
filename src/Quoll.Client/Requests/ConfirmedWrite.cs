using System.Runtime.ExceptionServices;

namespace Quoll.Client.Requests;

/// <summary>Repeats a write until a server answers, or the tree shows that an attempt was applied.</summary>
/// <remarks>
/// A server closes the connection if a request exceeds its limit, which the client does not know. A failover looks the
/// same, but does not hit each attempt. So a write above the default limit has only a few attempts.
/// </remarks>
internal sealed class ConfirmedWrite<T>(ZooKeeperClient client, string path)
    where T : struct
{
    private const int MaxOversizedAttempts = 3;
    private int _oversizedAttempts;

    /// <summary>True for failures after which the write is repeated.</summary>
    public Func<ZooKeeperException, bool> IsTemporary { get; init; } =
        e => e is ConnectionLossException or RequestTimeoutException;

    /// <summary>Waits between attempts, in addition to the client's wait for a connection.</summary>
    public Func<CancellationToken, Task> Pause { get; init; } = _ => Task.CompletedTask;

    /// <summary>The failure of the latest attempt whose outcome was unknown.</summary>
    public ZooKeeperException? LostReply { get; private set; }

    /// <summary>True if no further attempt will be made.</summary>
    public bool IsExhausted => _oversizedAttempts >= MaxOversizedAttempts;

    /// <summary>Returns the write's result, or throws <see cref="LostReply"/> after the last attempt.</summary>
    /// <param name="write">Makes one attempt.</param>
    /// <param name="find">After a lost reply, reads the result from the tree. Returns null if the write has to be
    /// repeated, and throws <see cref="LostReply"/> if that cannot be decided.</param>
    /// <param name="cancellation">Ends the attempts.</param>
    public async ValueTask<T> RunAsync(
        Func<ValueTask<T>> write, Func<ValueTask<T?>> find, CancellationToken cancellation)
    {
        while (true)
        {
            try
            {
                return await write().ConfigureAwait(false);
            }
            catch (ZooKeeperException e) when (IsTemporary(e))
            {
                if (e.Outcome == RequestOutcome.Unknown)
                {
                    LostReply = e;
                    _oversizedAttempts += e is ConnectionLossException { IsOversized: true } ? 1 : 0;
                    if (await CheckAsync(find, cancellation).ConfigureAwait(false) is { } found)
                        return found;
                    if (IsExhausted)
                        throw;
                }
            }

            await Pause(cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>Throws <see cref="LostReply"/>, if there is one.</summary>
    public void ThrowIfReplyWasLost()
    {
        if (LostReply is not null)
            ExceptionDispatchInfo.Throw(LostReply);
    }

    private async ValueTask<T?> CheckAsync(Func<ValueTask<T?>> find, CancellationToken cancellation)
    {
        while (true)
        {
            try
            {
                // After the sync, the lost request cannot arrive any more.
                await client.SyncAsync(path, cancellation).ConfigureAwait(false);
                return await find().ConfigureAwait(false);
            }
            catch (ZooKeeperException e) when (e != LostReply && IsTemporary(e))
            {
                await Pause(cancellation).ConfigureAwait(false);
            }
        }
    }
}

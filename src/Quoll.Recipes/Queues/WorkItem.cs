using Quoll.Client;
using Quoll.Protocol;
using Quoll.Recipes.Queueing;
using Quoll.Recipes.Queues;
using Quoll.Recipes.Receipts;

namespace Quoll.Recipes;

/// <summary>
/// An item of a <see cref="WorkQueue"/> that this consumer has claimed. The consumer must complete it. Otherwise the queue hands it out
/// again, when the consumer abandons or disposes of it, or when the session ends.
/// </summary>
public sealed class WorkItem : IAsyncDisposable
{
    private readonly ReceiptBook _receipts;
    private readonly ZooKeeperSession _session;
    private readonly Holding _holding;
    private readonly string _claim;

    internal WorkItem(ItemName name, Znode znode, QueuePaths paths, ZooKeeperSession session, ReceiptBook receipts)
    {
        (_session, _receipts, Data, Priority) = (session, receipts, znode.Data, name.Priority);
        (Path, _claim) = ($"{paths.Items}/{name.Name}", $"{paths.Taken}/{name.Name}");
        EnqueuedAt = DateTimeOffset.FromUnixTimeMilliseconds(znode.Stat.Ctime);
        (_holding, Name) = (new Holding(session), name.Name);
    }

    /// <summary>The item's data.</summary>
    public ReadOnlyMemory<byte> Data { get; }

    /// <summary>The item's priority.</summary>
    public int Priority { get; }

    /// <summary>The time at which the item was added, by the leader's clock.</summary>
    public DateTimeOffset EnqueuedAt { get; }

    /// <summary>The item's znode.</summary>
    public string Path { get; }

    /// <summary>
    /// Fires when the session is lost or may be lost, before a server would let other consumers have the item. The token works from the
    /// beginning. No method of this class fires it.
    /// </summary>
    public CancellationToken Lost => _holding.Lost;

    internal string Name { get; }

    internal ZooKeeperSession Session => _session;

    internal bool IsReleased => _holding.IsReleased;

    /// <summary>True if the queue's <c>RunAsync</c> completes the item, so that the program must not.</summary>
    internal bool BelongsToLoop { get; set; }

    /// <summary>Completes the item: removes it and the claim in one transaction.</summary>
    /// <returns>False if this consumer had lost the item. Then the queue hands the item out again, unless another consumer has completed
    /// it.</returns>
    /// <exception cref="SessionExpiredException">The session ended before the answer arrived. The item may be completed, or
    /// not.</exception>
    /// <exception cref="OperationCanceledException">The token fired. The item may be completed; if not, the queue hands it out
    /// again.</exception>
    /// <exception cref="InvalidOperationException">The item was already completed or abandoned, or it came from the
    /// queue's <c>RunAsync</c>, which completes it when the function returns.</exception>
    public ValueTask<bool> CompleteAsync(CancellationToken cancellationToken = default) => BelongsToLoop
        ? throw new InvalidOperationException(
            "Do not call CompleteAsync inside RunAsync, which completes the item whenever the function returns. "
            + "To keep the item in the queue, throw an exception.")
        : RemoveAsync(cancellationToken);

    internal async ValueTask<bool> RemoveAsync(CancellationToken cancellationToken)
    {
        if (!_holding.Release())
            throw new InvalidOperationException("The item was already completed or abandoned. Take the next one.");
        try
        {
            await _receipts.CommitAsync(new Transaction().Delete(Path).Delete(_claim), _session, cancellationToken).ConfigureAwait(false);
            return true;
        }
        catch (TransactionFailedException e) when (e.Error == ErrorCode.NoNode)
        {
            // Either the item is gone, and its claim may be left, or the claim is gone.
            if (e.FailedIndex == 0)
                await GiveBackAsync().ConfigureAwait(false);
            return false;
        }
        catch (SessionExpiredException e) when (e.Outcome == RequestOutcome.NotSent)
        {
            return false;
        }
        catch
        {
            _ = GiveBackAsync();
            throw;
        }
    }

    /// <summary>
    /// Gives the item up, so that the queue hands it out again, at its old place. Never fails. If no server can be reached, the claim is
    /// removed in the background, or with the session.
    /// </summary>
    public async ValueTask AbandonAsync()
    {
        if (_holding.Release())
            await Background.UntilDoneAsync(_receipts.Client, GiveBackAsync()).ConfigureAwait(false);
    }

    /// <summary>Abandons the item if it is not completed; see <see cref="AbandonAsync"/>.</summary>
    public ValueTask DisposeAsync() => AbandonAsync();

    private Task GiveBackAsync() =>
        Background.ReleaseAsync(() => _receipts.GiveUpAsync(new Transaction().Delete(_claim), _session));
}

using System.ComponentModel;
using System.Runtime.CompilerServices;
using System.Text;
using Quoll.Client;
using Quoll.Protocol;
using Quoll.Recipes.Queueing;
using Quoll.Recipes.Queues;
using Quoll.Recipes.Receipts;
using Quoll.Recipes.Watching;

namespace Quoll.Recipes;

/// <summary>
/// A queue of work. Each item is handed to one consumer at a time, until one completes it. An item may be handed out more than once, if a
/// consumer dies or its session ends, but it is never lost.
/// </summary>
/// <remarks>
/// <para>Items are handed out by priority, and then in the order in which they were added; delayed items only after their time. If an
/// answer is lost, the item is still added only once.</para>
/// <para>ZooKeeper keeps all items in memory, so the queue is bounded (<see cref="WorkQueueOptions.MaxItems"/>), and an item has at most a
/// million bytes. Each item costs three transactions: it is added, claimed and completed. Consumers that find no item wait in a line, each
/// with one more znode, and only the first in the line tries to claim the next item. A consumer reads the lists of items only at the
/// beginning and after a lost connection. Otherwise it receives an event of some hundred bytes for each item that is added, claimed or
/// completed. The queue requires ZooKeeper 3.6 or later.</para>
/// <para>kazoo's <c>LockingQueue</c> uses the same znodes and can use the same path, but it hands out delayed items at once.</para>
/// </remarks>
public sealed class WorkQueue
{
    private static readonly TimeSpan MaxSleep = TimeSpan.FromHours(1);
    private readonly ZooKeeperClient _client;
    private readonly WorkQueueOptions _options;
    private readonly QueuePaths _paths;
    private readonly ReceiptBook _receipts;
    private readonly ReadOnlyMemory<byte> _identity;

    /// <param name="client">The client whose session claims items.</param>
    /// <param name="path">The znode below which the queue stores everything.</param>
    /// <param name="options">The size of the queue, and the consumer's identity.</param>
    public WorkQueue(ZooKeeperClient client, string path, WorkQueueOptions? options = null)
    {
        ArgumentNullException.ThrowIfNull(client);
        ZnodePaths.ValidateBelowRoot(path);
        (_client, _options, _paths) = (client, options ?? new WorkQueueOptions(), new QueuePaths(path));
        ArgumentOutOfRangeException.ThrowIfLessThan(_options.MaxItems, 1, nameof(options));
        _identity = Encoding.UTF8.GetBytes(_options.Identity);
        _receipts = new ReceiptBook(client, path, cancellation => _paths.CreateAsync(client, cancellation));
    }

    /// <summary>Returns the number of items, including those that consumers are working on.</summary>
    public async ValueTask<int> CountAsync(CancellationToken cancellationToken = default) =>
        (await _client.AskAsync(token => _client.ExistsAsync(_paths.Items, token), cancellationToken)
            .ConfigureAwait(false))?.NumChildren ?? 0;

    /// <summary>Adds an item. Waits while the queue is full.</summary>
    /// <exception cref="ArgumentException">The item is too large, or its priority is out of range.</exception>
    /// <exception cref="SessionExpiredException">The session ended. <c>Outcome</c> shows whether the item was added.</exception>
    /// <exception cref="OperationCanceledException">The token fired. The item may have been added, or not.</exception>
    public async ValueTask EnqueueAsync(
        ReadOnlyMemory<byte> data, EnqueueOptions? options = null, CancellationToken cancellationToken = default)
    {
        if (await TryEnqueueAsync(data, options, cancellationToken).ConfigureAwait(false))
            return;

        // Producers that wait for room queue up, so that a completed item wakes only one of them.
        var plan = new QueuePlan(_paths.Senders, QueueKind.Exclusive, NameStyle.Curator, _identity);
        var turn = await Place.QueueAsync(_client, plan, cancellationToken).ConfigureAwait(false);
        try
        {
            do
                await UntilCapacityAsync(cancellationToken).ConfigureAwait(false);
            while (!await TryEnqueueAsync(data, options, cancellationToken).ConfigureAwait(false));
        }
        finally
        {
            turn!.Leave();
        }
    }

    /// <summary>Adds an item, unless the queue is full.</summary>
    /// <returns>False if the queue is full.</returns>
    /// <inheritdoc cref="EnqueueAsync" path="/exception"/>
    public async ValueTask<bool> TryEnqueueAsync(
        ReadOnlyMemory<byte> data, EnqueueOptions? options = null, CancellationToken cancellationToken = default)
    {
        Limits.ValidateData(data);
        var priority = options?.Priority ?? new EnqueueOptions().Priority;
        ArgumentOutOfRangeException.ThrowIfLessThan(priority, 0, nameof(options));
        ArgumentOutOfRangeException.ThrowIfGreaterThan(priority, ItemName.LowestPriority, nameof(options));
        if (await CountAsync(cancellationToken).ConfigureAwait(false) >= _options.MaxItems)
            return false;
        var prefix = $"{_paths.Items}/{ItemName.Prefix(priority, options?.NotBefore)}";
        while (true)
        {
            try
            {
                await _receipts.CommitAsync(
                    new Transaction().Create(prefix, data, CreateMode.PersistentSequential), null, cancellationToken).ConfigureAwait(false);
                return true;
            }
            catch (TransactionFailedException e) when (e.Error == ErrorCode.NoNode)
            {
                await _paths.CreateAsync(_client, cancellationToken).ConfigureAwait(false);
            }
        }
    }

    /// <summary>Waits for an item, and claims it.</summary>
    /// <remarks>Each call reads the lists of items. <see cref="ConsumeAsync"/> costs less for more than one item.</remarks>
    /// <exception cref="OperationCanceledException">The token fired. No item is claimed.</exception>
    public async ValueTask<WorkItem> TakeAsync(CancellationToken cancellationToken = default)
    {
        var reader = await QueueReader.OpenAsync(_client, _paths, cancellationToken).ConfigureAwait(false);
        await using var _ = reader.ConfigureAwait(false);
        return await TakeAsync(reader, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>
    /// Claims items as they become available, one whenever the caller asks for the next. The caller must complete, abandon or dispose of
    /// each item, and may do so after it has asked for the next one. Continues over lost connections and ended sessions until the token
    /// fires, or throws when the client is disposed of.
    /// </summary>
    public async IAsyncEnumerable<WorkItem> ConsumeAsync([EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        var reader = await QueueReader.OpenAsync(_client, _paths, cancellationToken).ConfigureAwait(false);
        await using var _ = reader.ConfigureAwait(false);
        while (true)
            yield return await TakeAsync(reader, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>
    /// Runs <paramref name="work"/> for one item after the other, until the token fires. Continues over lost
    /// connections, ended sessions, full servers and exceptions of the function. To work on several items at once,
    /// call this method several times.
    /// </summary>
    /// <remarks>
    /// If the function throws, the exception goes to the client's log, or to standard error if the client has none.
    /// The item stays in the queue, and other consumers may take it. This loop goes on with other items, and
    /// retries the item after a pause that doubles from one second to five minutes. It never gives an item up.
    /// </remarks>
    /// <param name="work">
    /// Does the work for one item. Returning completes the item, unless the function's token has fired. That token
    /// fires when the item may be lost, and five seconds after a stop.
    /// </param>
    /// <param name="cancellationToken">Stops the loop, which waits for <paramref name="work"/> to end.</param>
    /// <exception cref="OperationCanceledException">The token fired.</exception>
    /// <exception cref="ZooKeeperException">The server refuses the consumer for good, as by an ACL.</exception>
    /// <exception cref="ObjectDisposedException">The client was disposed of.</exception>
    public Task RunAsync(Func<WorkItem, CancellationToken, Task> work, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(work);
        return new QueueLoop(_client, this, _paths, work).RunAsync(cancellationToken);
    }

    /// <summary>Does not compile, because the loop would ignore the function's result.</summary>
    [Obsolete(FailureLog.NoResults, error: true)]
    [EditorBrowsable(EditorBrowsableState.Never)]
    public Task RunAsync<T>(
        Func<WorkItem, CancellationToken, Task<T>> work, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException(FailureLog.NoResults);

    // A consumer claims the next item that it sees. If it sees none, or another consumer was faster, it waits in a line in which only the
    // first tries. So one new item does not cause a claim by each waiting consumer.
    internal async ValueTask<WorkItem> TakeAsync(QueueReader reader, CancellationToken cancellation)
    {
        while (true)
        {
            var session = await Sessions.NextAsync(_client, cancellation).ConfigureAwait(false);
            try
            {
                if (reader.Next(Now, out _) is { } name
                    && await TryClaimAsync(name, session, reader, cancellation).ConfigureAwait(false) is { } item)
                {
                    return item;
                }

                if (await TakeInTurnAsync(reader, cancellation).ConfigureAwait(false) is { } awaited)
                    return awaited;
            }
            catch (ZooKeeperException e) when (e is SessionExpiredException or ConnectionLossException)
            {
                // Retry in the next session.
            }
        }
    }

    private async ValueTask<WorkItem?> TakeInTurnAsync(QueueReader reader, CancellationToken cancellation)
    {
        var plan = new QueuePlan(_paths.Takers, QueueKind.Exclusive, NameStyle.Curator, _identity);
        var turn = (await Place.QueueAsync(_client, plan, cancellation).ConfigureAwait(false))!;
        try
        {
            while (!turn.Session.Ended.IsCancellationRequested)
            {
                if (reader.Next(Now, out var due) is not { } name)
                    await UntilAsync(reader, due, turn.Session, cancellation).ConfigureAwait(false);
                else if (await TryClaimAsync(name, turn.Session, reader, cancellation).ConfigureAwait(false) is { } item)
                    return item;
            }

            return null;
        }
        finally
        {
            turn.Leave();
        }
    }

    private async ValueTask<WorkItem?> TryClaimAsync(
        ItemName name, ZooKeeperSession session, QueueReader reader, CancellationToken cancellation)
    {
        // If the caller cancels while the claim is under way, the item is given back as soon as it is claimed.
        var claiming = ClaimAsync(name, session, reader);
        try
        {
            return await claiming.WaitAsync(cancellation).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
        {
            _ = GiveBackAsync(claiming);
            throw;
        }
    }

    private async Task<WorkItem?> ClaimAsync(ItemName name, ZooKeeperSession session, QueueReader reader)
    {
        var (path, claim) = ($"{_paths.Items}/{name.Name}", $"{_paths.Taken}/{name.Name}");

        // Mark the item as taken before the request. After the answer, the view may already know that the claim is
        // gone again, and no further event would offer the item.
        reader.Correct(view => view.Take(name.Name));
        try
        {
            await _receipts.CommitAsync(
                new Transaction().Check(path).Create(claim, _identity, CreateMode.Ephemeral), session, CancellationToken.None)
                .ConfigureAwait(false);
        }
        catch (TransactionFailedException e) when (e.Error == ErrorCode.NodeExists)
        {
            // The end of the other consumer's claim offers the item again.
            return null;
        }
        catch (TransactionFailedException e) when (e.Error == ErrorCode.NoNode)
        {
            reader.Correct(view => view.GiveBack(name.Name));
            if (e.FailedIndex == 0)
                reader.Correct(view => view.Remove(name.Name));
            else
                await _paths.CreateAsync(_client, CancellationToken.None).ConfigureAwait(false);
            return null;
        }
        catch
        {
            reader.Correct(view => view.GiveBack(name.Name));
            throw;
        }

        var bound = _client.InSession(session);
        var read = await bound.RepeatAsync(token => bound.TryGetAsync(path, token)).ConfigureAwait(false);
        var item = new WorkItem(name, read ?? default, _paths, session, _receipts);
        if (read is not null)
            return item;

        // Another client deleted the item although it was claimed.
        await item.AbandonAsync().ConfigureAwait(false);
        return null;
    }

    private static Task GiveBackAsync(Task<WorkItem?> claiming) => Background.ReleaseAsync(async () =>
    {
        if (await claiming.ConfigureAwait(false) is { } item)
            await item.AbandonAsync().ConfigureAwait(false);
    });

    private async ValueTask UntilAsync(QueueReader reader, long? due, ZooKeeperSession session, CancellationToken cancellation)
    {
        var sleep = due is { } at ? TimeSpan.FromMilliseconds(Math.Max(at - Now, 1)) : MaxSleep;
        using var time = new CancellationTokenSource(sleep < MaxSleep ? sleep : MaxSleep, _client.Options.TimeProvider);
        using var over = CancellationTokenSource.CreateLinkedTokenSource(cancellation, session.Ended, time.Token);
        try
        {
            await reader.UntilChangedAsync(over.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            // It is time to check again, or the session has ended.
        }
    }

    private async ValueTask UntilCapacityAsync(CancellationToken cancellation)
    {
        // The mode must be the same as the readers': servers before 3.9 keep only one mode for a path that a session watches
        // (ZOOKEEPER-4466).
        var watch = await _client.WatchAsync(_paths.Items, WatchMode.PersistentRecursive, cancellation).ConfigureAwait(false);
        await using var _ = ((IAsyncDisposable)watch).ConfigureAwait(false);

        // The first event arrives at once.
        await foreach (var change in watch.WithCancellation(cancellation).ConfigureAwait(false))
        {
            if (change.Kind is WatchEventKind.Created or WatchEventKind.DataChanged)
                continue;
            if (await CountAsync(cancellation).ConfigureAwait(false) < _options.MaxItems)
                return;
        }

        ObjectDisposedException.ThrowIf(true, _client);
    }

    private long Now => _client.Options.TimeProvider.GetUtcNow().ToUnixTimeMilliseconds();
}

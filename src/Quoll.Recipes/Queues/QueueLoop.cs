using System.Runtime.ExceptionServices;
using Quoll.Client;
using Quoll.Recipes.Queueing;

namespace Quoll.Recipes.Queues;

/// <summary>
/// The loop of a queue's <c>RunAsync</c>. It abandons a failed item, and postpones the item only in its own view. So
/// the znode stays as it is, and putting the item back needs neither room in the queue nor a further permission.
/// </summary>
internal sealed class QueueLoop(
    ZooKeeperClient client, WorkQueue queue, QueuePaths paths, Func<WorkItem, CancellationToken, Task> work)
{
    /// <summary>Keeps the loop from racing through a long queue while every item fails.</summary>
    private static readonly TimeSpan PauseAfterFailure = TimeSpan.FromMilliseconds(100);

    /// <summary>The current item has this long to finish after a stop. Docker kills a process after 10 s.</summary>
    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(5);

    private readonly FailureLog _log = new(client, paths.Root);
    private readonly TimeProvider _clock = client.Options.TimeProvider;

    public async Task RunAsync(CancellationToken stop)
    {
        using var endOfGrace = new CancellationTokenSource(Timeout.InfiniteTimeSpan, _clock);
        using var onStop = stop.UnsafeRegister(_ => endOfGrace.CancelAfter(Grace), null);
        var reader = await QueueReader.OpenAsync(client, paths, stop).ConfigureAwait(false);
        await using var _ = reader.ConfigureAwait(false);

        // With an empty view, this consumer would wait in line, perhaps behind one that has paused all items.
        while (reader.IsLoading)
            await reader.UntilChangedAsync(stop).ConfigureAwait(false);
        while (true)
        {
            stop.ThrowIfCancellationRequested();
            try
            {
                var item = await queue.TakeAsync(reader, stop).ConfigureAwait(false);
                await HandleAsync(item, reader, endOfGrace.Token, stop).ConfigureAwait(false);
            }
            catch (ZooKeeperException e) when (FailureLog.IsTemporary(e))
            {
                await _log.PauseAfterAsync(e, stop).ConfigureAwait(false);
            }
            catch (InvalidOperationException e) when (e.InnerException is ZooKeeperException or ObjectDisposedException)
            {
                // The reader has failed. The caller gets the cause itself, as for the loop's other requests.
                ExceptionDispatchInfo.Throw(e.InnerException);
            }
        }
    }

    private async Task HandleAsync(
        WorkItem item, QueueReader reader, CancellationToken endOfGrace, CancellationToken stop)
    {
        await using var _ = item.ConfigureAwait(false);
        stop.ThrowIfCancellationRequested();
        item.BelongsToLoop = true;

        // A hold fires as early as the item's own token. A linked token source would fire later, in a callback.
        using var either = item.Session.Hold();
        using var onLoss = item.Lost.UnsafeRegister(static hold => ((SessionHold)hold!).Lose(), either);
        using var onEnd = endOfGrace.UnsafeRegister(static hold => ((SessionHold)hold!).Lose(), either);
        var began = _clock.GetTimestamp();
        try
        {
            either.Lost.ThrowIfCancellationRequested();
            await work(item, either.Lost).ConfigureAwait(false);
            if (item.IsReleased)
            {
                throw new InvalidOperationException(
                    "The function has abandoned the item, or disposed of it, so RunAsync cannot complete the item.");
            }
        }
        catch (OperationCanceledException) when (either.Lost.IsCancellationRequested || stop.IsCancellationRequested)
        {
            return;
        }
#pragma warning disable CA1031 // Any exception of the program's function is a failure of this item alone.
        catch (Exception e)
#pragma warning restore CA1031
        {
            _log.ItemFailed(e, item.Path, reader.NextPause(item.Name).TotalSeconds);
            await Background.PauseAsync(PauseAfterFailure, _clock, stop).ConfigureAwait(false);
            await item.AbandonAsync().ConfigureAwait(false);
            reader.Correct(view => view.Postpone(item.Name, _clock.GetElapsedTime(began)));
            return;
        }

        // A function that returns after its token has fired may have left its work half done.
        if (!either.Lost.IsCancellationRequested)
            await CompleteAsync(item, stop).ConfigureAwait(false);
    }

    // A stop does not cancel the completion, or the finished work would be done again. It only limits the wait.
    private async Task CompleteAsync(WorkItem item, CancellationToken stop)
    {
        var completing = item.RemoveAsync(CancellationToken.None).AsTask();
        try
        {
            await completing.WaitAsync(stop).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            var settled = Background.ReleaseAsync(() => new ValueTask(completing));
            await Background.UntilDoneAsync(client, settled).ConfigureAwait(false);
        }
        catch (SessionExpiredException)
        {
            // The item is completed, or the queue hands it out again.
        }
    }
}

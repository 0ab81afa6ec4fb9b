using Quoll.Client;

namespace Quoll.Recipes.Requests;

/// <summary>Work in the background, and pauses.</summary>
internal static class Background
{
    /// <summary>The longest time for which a release waits for the server.</summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);

    /// <summary>
    /// Waits for a time to pass. A cancelled <see cref="Task.Delay(TimeSpan, TimeProvider, CancellationToken)"/> continues on the thread
    /// pool, whatever the clock. This task continues where the token fires, so that a run with a simulated clock can be repeated.
    /// </summary>
    public static Task PauseAsync(TimeSpan time, TimeProvider clock, CancellationToken cancellation) =>
        Task.Delay(time, clock, CancellationToken.None).WaitAsync(cancellation);

    /// <summary>Fails a promise that nobody may await, without an unobserved task exception.</summary>
    public static void TryFail<T>(this TaskCompletionSource<T> source, Exception failure)
    {
        if (source.TrySetException(failure))
            _ = source.Task.Exception;
    }

    /// <summary>
    /// Waits for a task that nobody else awaits, until the token fires. A later failure of the task concerns nobody,
    /// and must not reach the host as an unobserved task exception.
    /// </summary>
    public static async ValueTask<T> WaitOrAbandonAsync<T>(this Task<T> task, CancellationToken cancellation)
    {
        try
        {
            return await task.WaitAsync(cancellation).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            task.Abandon();
            throw;
        }
    }

    /// <summary>Keeps the failure of a task that nobody may await from reaching the host.</summary>
    public static void Abandon(this Task task) => _ = task.ContinueWith(
        static ended => ended.Exception, CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously,
        TaskScheduler.Default);

    /// <summary>Returns something that works in the background once it is ready; disposes of it if that fails or is cancelled.</summary>
    public static async ValueTask<T> WhenReadyAsync<T>(T item, ValueTask ready)
        where T : IAsyncDisposable
    {
        try
        {
            await ready.ConfigureAwait(false);
            return item;
        }
        catch
        {
            await item.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>
    /// Starts a background loop without the caller's execution context. Otherwise the loop would keep that context, and all its requests
    /// would appear in the caller's trace.
    /// </summary>
    public static Task Begin(Func<Task> loop)
    {
        if (ExecutionContext.IsFlowSuppressed())
            return loop();
        using (ExecutionContext.SuppressFlow())
            return loop();
    }

    /// <summary>
    /// Runs a loop until it is stopped, and then returns null. If a server's refusal or the end of the client ends it, returns that
    /// exception.
    /// </summary>
    public static async Task<Exception?> UntilStoppedAsync(Func<Task> loop, CancellationToken stop)
    {
        try
        {
            await loop().ConfigureAwait(false);
            return null;
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            return null;
        }
        catch (Exception e) when (e is ZooKeeperException or ObjectDisposedException)
        {
            return e;
        }
    }

    /// <summary>
    /// Waits for a background task that never fails. Returns after two seconds at the latest, and at once while no server is connected.
    /// </summary>
    public static async ValueTask UntilDoneAsync(ZooKeeperClient client, Task giving)
    {
        if (client.State.State is not (ConnectionState.Connected or ConnectionState.ConnectedReadOnly))
            return;
        try
        {
            await giving.WaitAsync(Timeout, client.Options.TimeProvider).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            // The task continues in the background.
        }
    }
}

namespace Quoll.Hosting;

/// <summary>Runs a job on request, never concurrently. All requests during a run share one further run.</summary>
internal sealed class SerialJob(Func<Task> job)
{
    private Task _last = Task.CompletedTask;
    private TaskCompletionSource? _waiting;

    /// <summary>Completes after the run that this request has caused, or immediately if one is queued.</summary>
    public async Task RequestAsync()
    {
        var run = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        if (Interlocked.CompareExchange(ref _waiting, run, null) is not null)
            return;
        await Interlocked.Exchange(ref _last, run.Task).ConfigureAwait(false);
        Interlocked.Exchange(ref _waiting, null);
        try
        {
            await job().ConfigureAwait(false);
        }
        finally
        {
            run.SetResult();
        }
    }
}

namespace Quoll.Testing.Hosting;

/// <summary>Finishes clients' work before the clock moves on. Otherwise, a client could time out although its answer has arrived.</summary>
internal sealed class Settling(EventLoop loop, TestClock? clock)
{
    /// <summary>The time limit. Clients' work takes far less. It ends the wait if work itself waits for the clock to move.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    public ClientWork Work { get; } = new(loop, clock);

    /// <summary>Returns when clients have read what has arrived and finished their work, or when the time limit has passed.</summary>
    public void Wait()
    {
        Work.ReleaseHeld();
        var isDone = Work.NothingElseIsOpen();
        if (isDone())
            return;
        using var timeout = new CancellationTokenSource(Timeout);
        try
        {
            while (!isDone())
            {
                Work.ReleaseHeld();
                if (!Work.TryRunOne())
                    loop.WaitAsync(() => isDone() || Work.CanRunOne, timeout.Token).GetAwaiter().GetResult();
            }
        }
        catch (OperationCanceledException)
        {
            Work.GiveUp();
        }
    }
}

namespace Quoll.Cli;

/// <summary>
/// Runs a command that only prints, and ends it when the reader of its output has gone, as in <c>find | head</c>. The
/// command must observe <see cref="Invocation.Stop"/>. It keeps the exit code that it has set so far.
/// </summary>
/// <remarks>A command that changes something must not use this, because it would leave its work half done.</remarks>
internal static class StreamedOutput
{
    private static readonly TimeSpan Period = TimeSpan.FromMilliseconds(200);

    /// <param name="run">The command's action.</param>
    /// <param name="mayEnd">False while the command must continue without a reader. By default, that is until its first
    /// result, so that an unreachable server or a missing znode still gives its exit code.</param>
    public static Func<Invocation, Task> Of(Func<Invocation, Task> run, Func<Invocation, bool>? mayEnd = null) =>
        invocation => RunAsync(invocation, run, mayEnd ?? (running => running.Console.HasResult));

    /// <summary>The same for an action that awaits nothing.</summary>
    public static Func<Invocation, Task> Of(Action<Invocation> run) => Of(invocation =>
    {
        run(invocation);
        return Task.CompletedTask;
    });

    private static async Task RunAsync(Invocation outer, Func<Invocation, Task> run, Func<Invocation, bool> mayEnd)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(outer.Stop);
        using var ticks = new PeriodicTimer(Period);
        var inner = new Invocation(outer.Shell, outer.Parsed, end.Token);
        var watching = WatchAsync(outer.Console, ticks, () => mayEnd(inner), end);
        try
        {
            await run(inner);
        }
        catch (OperationCanceledException) when (end.IsCancellationRequested && !outer.Stop.IsCancellationRequested)
        {
            // The reader has gone, or a write has failed, whose exception follows.
        }
        finally
        {
            ticks.Dispose();
            await watching;
        }

        outer.ExitCode = inner.ExitCode;
    }

    // A timer also notices the end of the reader while the command waits for an event, and so writes nothing.
    private static async Task WatchAsync(
        ShellConsole console, PeriodicTimer ticks, Func<bool> mayEnd, CancellationTokenSource end)
    {
        try
        {
            while (await ticks.WaitForNextTickAsync())
            {
                // A reader such as head cannot end while its lines wait in the buffer.
                console.Flush();
                if (console.HasLostItsReader() && mayEnd())
                    await end.CancelAsync();
            }
        }
        catch
        {
            await end.CancelAsync();
            throw;
        }
    }
}

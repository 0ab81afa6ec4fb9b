using System.Diagnostics;

namespace Quoll.Interop.Servers;

/// <summary>Waits for a condition, never for a time to pass.</summary>
internal static class Deadline
{
    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(5);
    private static readonly TimeSpan MaxPause = TimeSpan.FromMilliseconds(100);

    public static async Task<T> PollAsync<T>(TimeSpan within, string what, Func<Task<T?>> probe, Func<string>? explain = null)
        where T : class
    {
        var started = Stopwatch.GetTimestamp();
        for (var pause = FirstPause; ; pause = pause < MaxPause ? 2 * pause : MaxPause)
        {
            if (await probe() is { } found)
                return found;

            if (Stopwatch.GetElapsedTime(started) > within)
                throw new TimeoutException($"{what}: not within {within.TotalSeconds} s\n{explain?.Invoke()}");

            await Task.Delay(pause, TestContext.Current.CancellationToken);
        }
    }

    /// <summary>Repeats the work while it throws an <see cref="IOException"/>, as when a connection breaks.</summary>
    public static Task<T> RetryAsync<T>(TimeSpan within, string what, Func<Task<T>> work, Func<string>? explain = null)
        where T : class => PollAsync<T>(within, what, async () =>
        {
            try
            {
                return await work();
            }
            catch (IOException)
            {
                return null;
            }
        }, explain);

    public static Task UntilAsync(TimeSpan within, string what, Func<Task<bool>> probe, Func<string>? explain = null) =>
        PollAsync(within, what, async () => await probe() ? what : null, explain);
}

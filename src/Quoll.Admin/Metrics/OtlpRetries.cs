using System.Diagnostics;
using System.Security.Cryptography;

namespace Quoll.Admin.Metrics;

/// <summary>Repeats a report after transient failures, with exponential backoff and jitter.</summary>
internal static class OtlpRetries
{
    private const int MaxAttempts = 5;

    /// <summary>Returns the last failure, or null after a success.</summary>
    /// <param name="send">Makes one attempt.</param>
    /// <param name="limit">No attempt begins after this time. It may be infinite.</param>
    /// <param name="wait">Pauses between two attempts.</param>
    public static async Task<OtlpFailure?> SendAsync(
        Func<Task<OtlpFailure?>> send, TimeSpan limit, Func<TimeSpan, Task> wait)
    {
        var began = Stopwatch.GetTimestamp();
        for (var attempt = 1; ; attempt++)
        {
            var failure = await send();
            if (failure is not { IsTransient: true } || attempt == MaxAttempts)
                return failure;
            var backoff = TimeSpan.FromMilliseconds(RandomNumberGenerator.GetInt32(800, 1200) << (attempt - 1));
            var pause = failure.RetryAfter > backoff ? failure.RetryAfter : backoff;
            if (limit != Timeout.InfiniteTimeSpan && Stopwatch.GetElapsedTime(began) + pause >= limit)
                return failure;
            await wait(pause);
        }
    }
}

namespace Quoll.Recipes;

/// <summary>Thrown by the work on an item to ask for a longer pause before the next attempt.</summary>
/// <remarks>
/// The item counts as delayed, but its attempt counts towards <see cref="WorkQueueOptions.MaxAttempts"/>. The usual
/// pause applies if it is longer. Only a queue worker and the
/// <c>RunAsync</c> of a <see cref="WorkQueue"/> know this exception, and only if no other exception wraps it. After the
/// work's token has fired, it is an ordinary exception.
/// </remarks>
/// <param name="delay">The shortest time until the next attempt.</param>
/// <param name="message">The reason, which is stored with the item.</param>
/// <param name="innerException">The cause, if any.</param>
public sealed class RetryLaterException(TimeSpan delay, string? message = null, Exception? innerException = null)
    : Exception(message ?? $"The work asked for a retry after {delay}.", innerException)
{
    /// <summary>The shortest time until the next attempt. A negative one counts as zero.</summary>
    public TimeSpan Delay => delay;

    internal int Seconds => (int)Math.Clamp(Math.Ceiling(delay.TotalSeconds), 0, int.MaxValue);
}

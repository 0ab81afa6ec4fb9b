using System.Net;
using System.Net.Sockets;

namespace Quoll.Protocol;

/// <summary>
/// One caller's view of a lookup of <see cref="NameMemory"/>, and of the earlier answers for its name.
/// </summary>
internal sealed class NameLookup(string host, NameMemory.Entry entry)
{
    private readonly long _askedAt = entry.AskedAt;

    /// <summary>The previous lookup was slow, and has just ended. Waiting for this one would gain little.</summary>
    private readonly bool _followsSlowOne =
        entry.Took > NameMemory.Moment && entry.Clock.GetElapsedTime(entry.EndedAt) < entry.Took;

    /// <summary>Completes when the lookup has ended, and never fails. A blocking wait needs no thread pool.</summary>
    public Task Done { get; } = entry.Done;

    /// <inheritdoc cref="NameMemory.FindAsync"/>
    public IPAddress[] LastAddresses => [.. entry.Last.Addresses];

    /// <summary>The time that a caller with an earlier answer should still wait, out of its patience.</summary>
    public TimeSpan Left(TimeSpan patience) =>
        patience - entry.Clock.GetElapsedTime(_askedAt) is { Ticks: > 0 } left && !_followsSlowOne ? left : default;

    public bool HasAnswer(TimeSpan maxAge) => entry.Last.At is { } at && entry.Clock.GetElapsedTime(at) <= maxAge;

    /// <summary>Returns a new array with the answer of the finished lookup, or else an earlier one.</summary>
    /// <exception cref="SocketException">The lookup has failed, and the last answer is too old.</exception>
    public IPAddress[] Require(TimeSpan maxAge) => entry.Failure is { } failure && !HasAnswer(maxAge)
        ? throw new SocketException(
            (int)failure.SocketErrorCode, $"the lookup of the name {host} has failed: {failure.Message}")
        : LastAddresses;

    /// <summary>
    /// Waits for the end of the lookup, or for the token. An earlier answer ends the wait after a moment.
    /// </summary>
    public async Task WaitAsync(Func<bool> hasAnswer, CancellationToken stop)
    {
        await Done.WaitAsync(hasAnswer() ? Left(NameMemory.Moment) : Timeout.InfiniteTimeSpan, stop)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

        // The earlier answer may have become too old meanwhile.
        if (!hasAnswer())
            await Done.WaitAsync(stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }
}

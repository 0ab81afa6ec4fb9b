using System.Diagnostics;
using System.IO.Pipelines;

namespace Quoll.Server.Tls;

/// <summary>
/// The permit of one handshake. Only a few handshakes compute at a time. After an election thousands of clients return
/// at once: each then gets its answer in time, instead of all getting theirs too late. A handshake has no permit while
/// it waits for the other side.
/// </summary>
/// <param name="limiter">Grants the permits. Handshakes between servers do not wait for those of clients.</param>
/// <param name="timeout">The longest time for which the other side may be silent, in total.</param>
/// <param name="gone">Fires when the other side has closed the connection.</param>
internal sealed class HandshakePermit(HandshakeLimiter limiter, TimeSpan timeout, CancellationToken gone) : IDisposable
{
    private TimeSpan _timeout = timeout;
    private bool _isHeld;

    public Task AcquireAsync() => AcquireAsync(answered: null);

    /// <summary>Reads from the other side. If it has sent nothing yet, others use the permit meanwhile.</summary>
    /// <exception cref="TimeoutException">The other side was silent for too long.</exception>
    public async ValueTask<ReadResult> ReadAsync(PipeReader input)
    {
        if (input.TryRead(out var result))
            return result;
        var awaited = limiter.Await();
        _isHeld = false;
        var began = Stopwatch.GetTimestamp();
        using var end = new CancellationTokenSource(_timeout > TimeSpan.Zero ? _timeout : TimeSpan.Zero);
        try
        {
            result = await input.ReadAsync(end.Token);
        }
        catch (OperationCanceledException) when (end.IsCancellationRequested)
        {
            throw new TimeoutException("the other side did not finish the TLS handshake in time");
        }

        _timeout -= Stopwatch.GetElapsedTime(began);
        await AcquireAsync(awaited);
        return result;
    }

    /// <summary>Gives up the permit.</summary>
    public void Dispose()
    {
        if (_isHeld)
            limiter.End();
        _isHeld = false;
    }

    private async Task AcquireAsync(HandshakeLimiter.Awaited? answered)
    {
        await limiter.TakeAsync(answered, gone);
        _isHeld = true;
    }
}

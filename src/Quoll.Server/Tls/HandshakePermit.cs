using System.Diagnostics;
using System.IO.Pipelines;

namespace Quoll.Server.Tls;

/// <summary>
/// The turn of one handshake. Only a few handshakes compute at a time. After an election thousands of clients return at once: each then
/// gets its answer in time, instead of all getting theirs too late. A handshake has no turn while it waits for the other side.
/// </summary>
/// <param name="turns">Gives out the turns. Handshakes between servers do not wait for those of clients.</param>
/// <param name="timeout">The longest time for which the other side may be silent, in total.</param>
/// <param name="gone">Fires when the other side has closed the connection.</param>
internal sealed class HandshakePermit(HandshakeLimiter turns, TimeSpan timeout, CancellationToken gone) : IDisposable
{
    private TimeSpan _timeout = timeout;
    private bool _hasTurn;

    public Task TakeTurnAsync() => TakeTurnAsync(answered: null);

    /// <summary>Reads from the other side. If it has sent nothing yet, others have their turn meanwhile.</summary>
    /// <exception cref="TimeoutException">The other side was silent for too long.</exception>
    public async ValueTask<ReadResult> ReadAsync(PipeReader input)
    {
        if (input.TryRead(out var result))
            return result;
        var awaited = turns.Await();
        _hasTurn = false;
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
        await TakeTurnAsync(awaited);
        return result;
    }

    /// <summary>Gives up the turn.</summary>
    public void Dispose()
    {
        if (_hasTurn)
            turns.End();
        _hasTurn = false;
    }

    private async Task TakeTurnAsync(HandshakeLimiter.Awaited? answered)
    {
        await turns.TakeAsync(answered, gone);
        _hasTurn = true;
    }
}

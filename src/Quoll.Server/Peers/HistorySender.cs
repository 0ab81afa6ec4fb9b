using System.IO.Pipelines;
using Microsoft.Extensions.Logging;
using Quoll.Core;
using Quoll.Hosting;
using Quoll.Server.Loop;

namespace Quoll.Server.Peers;

/// <summary>
/// Sends parts of the history from disk, no faster than the learner reads. Other threads may write meanwhile: all that is sent is synced.
/// </summary>
internal sealed class HistorySender(ServerFiles files, int maxTxn, ILogger logger)
{
    private const int FlushAt = 256 * 1024;

    private readonly Lock _verifying = new();
    private volatile bool _isStopped;

    /// <summary>Returns when the whole part is sent, the disk does not have it, or the connection has ended.</summary>
    /// <param name="part">The part to send.</param>
    /// <param name="output">The connection.</param>
    /// <param name="to">The learner's address, for the log.</param>
    /// <param name="onTaken">Called each time the learner has taken some bytes.</param>
    public HistoryReading Send(in PeerEffect part, PipeWriter output, string to, Action onTaken)
    {
        var began = PeerLoop.Now;
        var ended = "the connection ended";
        HistoryReading reading;
        try
        {
            reading = HistoryReader.Write(files, maxTxn, part, output, () => output.UnflushedBytes < FlushAt || TryFlush());
            if (reading.IsComplete && !TryFlush())
                reading = default;
        }
        catch (InvalidOperationException e)
        {
            // The pipe is closed.
            (reading, ended) = (default, e.Message);
        }

        if (reading.IsComplete)
            logger.HistorySent(Name(part), to, PeerLoop.Now - began);
        else
            logger.HistoryNotSent(Name(part), to, reading.Missing ?? ended);
        return reading;

        // This thread has no other work, so it may wait for the flush.
        bool TryFlush()
        {
            try
            {
                var flush = output.FlushAsync();
                var result = flush.IsCompleted ? flush.Result : flush.AsTask().GetAwaiter().GetResult();
                onTaken();
                return !result.IsCompleted;
            }
            catch (Exception e) when (e is IOException or OperationCanceledException or InvalidOperationException)
            {
                ended = e.Message;
                return false;
            }
        }
    }

    /// <summary>
    /// Reads a snapshot to its checksum, after its transfer has ended early. A learner closes the connection at the
    /// first znode that makes no sense, so only this shows that the next transfer would fail, too.
    /// </summary>
    /// <returns>False if the snapshot is intact, another check is running, or the server stops.</returns>
    public bool IsDamaged(in PeerEffect snapshot, string to)
    {
        if (!_verifying.TryEnter())
            return false;
        try
        {
            var why = HistoryReader.FindDamage(files, snapshot.From, () => !_isStopped);
            if (why is not null)
                logger.HistoryNotSent(Name(snapshot), to, why);
            return why is not null;
        }
        finally
        {
            _verifying.Exit();
        }
    }

    /// <summary>Ends a running check. The server does not wait for it.</summary>
    public void Stop() => _isStopped = true;

    private static string Name(in PeerEffect part) =>
        part.Kind == PeerEffectKind.SendSnapshot
            ? $"the snapshot at zxid {part.From}"
            : $"the transaction log between zxids {part.From} and {part.To}";
}

using System.Buffers;
using System.Buffers.Binary;
using System.IO.Pipelines;
using Quoll.Server.Loop;

namespace Quoll.Tests.Server.Clients;

/// <summary>Replies that several threads send, in any order, while later turns add more.</summary>
public sealed class ReplySenderTests
{
    private const int Turns = 300;
    private const int MaxReplyLength = 100_000;

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void A_client_gets_its_replies_in_order_whichever_thread_sends_first(int seed)
    {
        var (random, output, inbox) = (new Random(seed), new SlowWriter(), new Queue<SendProgress>());
        var sender = new ReplySender(output, inbox.Enqueue);
        var (threads, sent) = (new List<ReplyBatch>(), 0);
        for (var turn = 0; turn < Turns; turn++)
        {
            // A turn first hears what has happened since the last one.
            while (inbox.TryDequeue(out var progress))
            {
                if (progress == SendProgress.Flushed)
                    sender.OnFlushed();
            }

            var batch = new ReplyBatch();
            for (var replies = random.Next(4); replies > 0; replies--)
                sender.Add(batch, Reply(sent++, random));
            sender.Complete(batch, isAwaited: random.Next(5) == 0);
            threads.Add(batch);

            // The threads go on in any order, and the client reads when it likes.
            while (threads.Count > 0 && random.Next(3) > 0)
            {
                var next = random.Next(threads.Count);
                threads[next].Send();
                threads.RemoveAt(next);
            }

            if (random.Next(3) == 0)
                output.Read(random.Next(2) == 0);
        }

        Finish(sender, output, inbox, threads);
        Assert.Equal(Enumerable.Range(0, sent), output.Numbers());
    }

    private static void Finish(ReplySender sender, SlowWriter output, Queue<SendProgress> inbox, List<ReplyBatch> threads)
    {
        threads.ForEach(batch => batch.Send());
        while (!sender.IsIdle)
        {
            output.Read(isSlow: false);
            while (inbox.TryDequeue(out var progress))
            {
                if (progress == SendProgress.Flushed)
                    sender.OnFlushed();
            }

            var batch = new ReplyBatch();
            sender.Complete(batch, isAwaited: false);
            batch.Send();
        }
    }

    // Its length, and its number.
    private static byte[] Reply(int number, Random random)
    {
        var reply = new byte[(2 * sizeof(int)) + (random.Next(4) == 0 ? random.Next(MaxReplyLength) : random.Next(100))];
        BinaryPrimitives.WriteInt32LittleEndian(reply, reply.Length);
        BinaryPrimitives.WriteInt32LittleEndian(reply.AsSpan(sizeof(int)), number);
        return reply;
    }

    /// <summary>Completes a flush only when the client reads.</summary>
    private sealed class SlowWriter : PipeWriter
    {
        private readonly ArrayBufferWriter<byte> _written = new();
        private TaskCompletionSource<FlushResult>? _flush;
        private bool _isSlow;

        public void Read(bool isSlow)
        {
            _isSlow = isSlow;
            var flush = _flush;
            _flush = null;
            flush?.SetResult(default);
        }

        public IEnumerable<int> Numbers()
        {
            for (var at = 0; at < _written.WrittenCount; at += BinaryPrimitives.ReadInt32LittleEndian(_written.WrittenSpan[at..]))
                yield return BinaryPrimitives.ReadInt32LittleEndian(_written.WrittenSpan[(at + sizeof(int))..]);
        }

        public override ValueTask<FlushResult> FlushAsync(CancellationToken cancellationToken = default)
        {
            Assert.Null(_flush);
            if (!_isSlow)
                return default;
            _flush = new TaskCompletionSource<FlushResult>();
            return new ValueTask<FlushResult>(_flush.Task);
        }

        public override void Advance(int bytes) => _written.Advance(bytes);

        public override Memory<byte> GetMemory(int sizeHint = 0) => _written.GetMemory(sizeHint);

        public override Span<byte> GetSpan(int sizeHint = 0) => _written.GetSpan(sizeHint);

        public override void CancelPendingFlush()
        {
        }

        public override void Complete(Exception? exception = null)
        {
        }
    }
}

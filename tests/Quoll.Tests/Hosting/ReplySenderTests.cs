using Quoll.Core;
using Quoll.Hosting.Clients;

namespace Quoll.Tests.Hosting;

/// <summary>Replies that several threads send, in any order, while later turns add more.</summary>
public sealed class ReplySenderTests
{
    private const int Turns = 1000;

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void A_client_gets_its_replies_in_order_whichever_thread_sends_first(int seed)
    {
        var (random, output, memory) = (new Random(seed), new SlowOutput(), new ReplyMemory(new ReplyBudget(1 << 30)));
        var sender = new ReplySender(output, memory);
        var (threads, expected) = (new List<(ReplyBatch Batch, byte[] Lane)>(), new List<byte>());

        // After the last reply, only the sender's reports cause further turns.
        for (var turn = 0; turn < Turns || threads.Count + output.Reports.Count > 0 || output.IsAwaited; turn++)
        {
            if (turn < Turns || output.Reports.Count > 0)
                threads.Add(RunTurn(turn < Turns ? random.Next(4) : 0));
            while (threads.Count > 0 && random.Next(3) > 0)
            {
                var thread = threads[random.Next(threads.Count)];
                threads.Remove(thread);
                thread.Batch.Send();
                Array.Clear(thread.Lane);
            }

            if (random.Next(3) == 0)
                output.Read(random.Next(500));
        }

        Assert.Equal(expected, output.Received);
        Assert.Equal((true, 0, 0), (sender.IsIdle, sender.Waiting, memory.Bytes));

        (ReplyBatch, byte[]) RunTurn(int replies)
        {
            while (output.Reports.TryDequeue(out var progress))
            {
                if (progress == ChannelEvent.Flushed)
                    sender.OnFlushed();
            }

            var (batch, lane) = (new ReplyBatch(), new byte[400]);
            random.NextBytes(lane);
            for (var reply = 0; reply < replies; reply++)
            {
                var bytes = lane.AsMemory(100 * reply, random.Next(1, 100));
                var shared = random.Next(4) == 0 ? new SharedBytes(bytes.ToArray()) : null;
                Assert.True(sender.TryAdd(new ReplyPart(shared?.Memory ?? bytes, shared)));
                expected.AddRange(bytes.Span);
            }

            sender.Complete(batch, isAwaited: random.Next(5) == 0);
            return (batch, lane);
        }
    }

    [Fact]
    public void Shared_bytes_count_once_and_until_the_last_connection_drops_them()
    {
        var (memory, list) = (new ReplyMemory(new ReplyBudget(1 << 30)), new SharedBytes(new byte[100_000]));
        ReplySender[] senders = [new(new SlowOutput(), memory), new(new SlowOutput(), memory)];
        Array.ForEach(senders, sender => Send(sender, new ReplyPart(list.Memory, list)));

        Assert.InRange(memory.Bytes, 100_000, 101_000);
        Assert.True(senders[0].TryDrop());
        Assert.InRange(memory.Bytes, 100_000, 101_000);
        Assert.Equal((true, 0), (senders[1].TryDrop(), memory.Bytes));
    }

    [Fact]
    public void Nothing_follows_bytes_for_which_there_was_no_memory()
    {
        var (memory, output) = (new ReplyMemory(new ReplyBudget(1000)), new SlowOutput());
        var (sender, others) = (new ReplySender(output, memory), new SharedBytes(new byte[2000]));
        memory.Hold(new ReplyPart(others.Memory, others));
        Send(sender, new ReplyPart(new byte[10]));
        memory.Release(new ReplyPart(others.Memory, others));
        output.Read(100);

        Send(sender, new ReplyPart(new byte[10]));

        Assert.Equal([ChannelEvent.Overflowed], output.Reports);
        Assert.Empty(output.Received);
    }

    private static void Send(ReplySender sender, ReplyPart part)
    {
        var batch = new ReplyBatch();
        Assert.True(sender.TryAdd(part));
        sender.Complete(batch, isAwaited: false);
        batch.Send();
    }

    /// <summary>Takes only as many bytes as the client has made room for.</summary>
    private sealed class SlowOutput : IReplyOutput
    {
        private int _room;

        public List<byte> Received { get; } = [];

        public Queue<ChannelEvent> Reports { get; } = new();

        public bool IsAwaited { get; private set; }

        public void Read(int count)
        {
            _room += count;
            if (IsAwaited)
                Report(ChannelEvent.Flushed);
            IsAwaited = false;
        }

        public WriteResult Write(ReplyQueue replies, int share)
        {
            Assert.False(IsAwaited);
            var taken = replies.Peek(_room);
            Received.AddRange(taken);
            replies.Remove(taken.Length);
            _room -= taken.Length;
            return replies.Length == 0 ? WriteResult.All : WriteResult.Blocked;
        }

        public void AwaitRoom() => IsAwaited = true;

        public void Report(ChannelEvent what) => Reports.Enqueue(what);
    }
}

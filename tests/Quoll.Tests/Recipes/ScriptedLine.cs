using System.Buffers.Binary;
using Quoll.Client;
using Quoll.Protocol;
using Quoll.Storage;
using Quoll.Testing;

namespace Quoll.Tests.Recipes;

/// <summary>
/// The line between a client and a test ensemble. It can hold messages back, and make the servers look like older ones.
/// </summary>
internal sealed class ScriptedLine(TestEnsemble zk)
{
    private readonly List<(OpCode Operation, bool OfAnswers, Hold Hold)> _holds = [];
    private volatile Task _answersMayPass = Task.CompletedTask;

    /// <summary>False if watch events have the zxid -1, as those of Apache's servers before 3.9 do.</summary>
    public bool EventsHaveZxids { get; init; } = true;

    /// <summary>False if the servers do not know persistent watches, like Apache's before 3.6.</summary>
    public bool HasPersistentWatches { get; init; } = true;

    /// <summary>Options for a client on this line. As in a program, its callers continue on the thread pool.</summary>
    public ZooKeeperClientOptions Options => new()
    {
        ConnectionString = zk.ConnectionString,
        Connect = async (host, port, token) => new LineStream(this, await zk.ConnectAsync(host, port, token)),
    };

    /// <summary>Options for a client whose line holds nothing back. With zxids, the client connects directly.</summary>
    public static ZooKeeperClientOptions OptionsFor(TestEnsemble zk, bool eventsHaveZxids) => eventsHaveZxids
        ? new() { ConnectionString = zk.ConnectionString, Connect = zk.ConnectAsync }
        : new ScriptedLine(zk) { EventsHaveZxids = false }.Options;

    /// <summary>Holds back the next request of a kind, and all that follow it.</summary>
    public Hold HoldRequest(OpCode operation) => Add(operation, ofAnswers: false);

    /// <summary>
    /// Lets the next request of a kind pass, and from then on holds back all answers and events. The client receives
    /// them in one piece.
    /// </summary>
    public Hold HoldAnswers(OpCode operation) => Add(operation, ofAnswers: true);

    private Hold Add(OpCode operation, bool ofAnswers)
    {
        var hold = new Hold();
        lock (_holds)
            _holds.Add((operation, ofAnswers, hold));
        return hold;
    }

    private Hold? Take(OpCode operation, bool ofAnswers)
    {
        lock (_holds)
        {
            var found = _holds.Find(each => each.Operation == operation && each.OfAnswers == ofAnswers);
            return _holds.Remove(found) ? found.Hold : null;
        }
    }

    /// <summary>A point at which the line waits for the test.</summary>
    internal sealed class Hold
    {
        private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);
        private readonly TaskCompletionSource _reached = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private readonly TaskCompletionSource _released = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Task Released => _released.Task;

        public Task UntilReachedAsync() => _reached.Task.WaitAsync(Timeout, TestContext.Current.CancellationToken);

        public void OnReached() => _reached.SetResult();

        public void Release() => _released.SetResult();

        /// <summary>Breaks the connection instead of sending the request.</summary>
        public void Break() => _released.SetException(new IOException("the test broke the line"));
    }

    private sealed class LineStream(ScriptedLine line, Stream inner) : ForwardStream
    {
        private const int UnknownOperation = 999;
        private readonly List<byte> _unsent = [];
        private readonly Queue<byte> _received = new();
        private Task<byte[]>? _next;
        private bool _hasGreeted;

        public override bool CanRead => true;

        public override bool CanWrite => true;

        public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken token = default)
        {
            if (_received.Count == 0)
            {
                await (_next ??= ReadFrameAsync()).WaitAsync(token);
                await line._answersMayPass.WaitAsync(token);
                for (; _next.IsCompletedSuccessfully && await _next is { Length: > 0 } frame; _next = ReadFrameAsync())
                    Array.ForEach(frame, _received.Enqueue);
            }

            var count = Math.Min(buffer.Length, _received.Count);
            for (var i = 0; i < count; i++)
                buffer.Span[i] = _received.Dequeue();
            return count;
        }

        public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken token = default)
        {
            _unsent.AddRange(buffer.Span);
            while (_unsent.Count >= 4)
            {
                var length = 4 + BinaryPrimitives.ReadInt32BigEndian([.. _unsent[..4]]);
                if (_unsent.Count < length)
                    return;
                byte[] frame = [.. _unsent[..length]];
                _unsent.RemoveRange(0, length);
                await (_hasGreeted ? SendAsync(frame, token) : inner.WriteAsync(frame, token));
                _hasGreeted = true;
            }
        }

        protected override void Dispose(bool disposing)
        {
            if (disposing)
                inner.Dispose();
            base.Dispose(disposing);
        }

        // A request begins with its length, its xid and its operation.
        private async ValueTask SendAsync(byte[] frame, CancellationToken token)
        {
            var operation = (OpCode)BinaryPrimitives.ReadInt32BigEndian(frame.AsSpan(8));
            if (operation == OpCode.AddWatch && !line.HasPersistentWatches)
                BinaryPrimitives.WriteInt32BigEndian(frame.AsSpan(8), UnknownOperation);
            if (line.Take(operation, ofAnswers: false) is { } request)
            {
                request.OnReached();
                await request.Released.WaitAsync(token);
            }

            var answers = line.Take(operation, ofAnswers: true);
            if (answers is not null)
                line._answersMayPass = answers.Released;
            await inner.WriteAsync(frame, token);
            answers?.OnReached();
        }

        // An answer or event begins with its length, its xid and its zxid. The frame is empty if the connection ended.
        private async Task<byte[]> ReadFrameAsync()
        {
            try
            {
                var frame = new byte[4];
                await inner.ReadExactlyAsync(frame);
                Array.Resize(ref frame, 4 + BinaryPrimitives.ReadInt32BigEndian(frame));
                await inner.ReadExactlyAsync(frame.AsMemory(4));
                var isEvent = BinaryPrimitives.ReadInt32BigEndian(frame.AsSpan(4)) == ReservedXid.Notification;
                if (isEvent && !line.EventsHaveZxids)
                    BinaryPrimitives.WriteInt64BigEndian(frame.AsSpan(8), -1);
                return frame;
            }
            catch (Exception e) when (e is IOException or ObjectDisposedException)
            {
                return [];
            }
        }
    }
}

using System.Buffers.Binary;
using Quoll.Client;
using Quoll.Protocol;
using Quoll.Storage;
using Quoll.Testing;

namespace Quoll.Tests.Recipes;

/// <summary>The line between a client and a test ensemble. It counts what passes, and can fail for good.</summary>
/// <param name="zk">The servers.</param>
/// <param name="sizeOfChild">The size that a read of data counts as, unless the znode is a child of the root.</param>
internal sealed class MeteredLine(TestEnsemble zk, int sizeOfChild = 0)
{
    private readonly Lock _gate = new();
    private long _underWay;
    private int _requestsLeft = int.MaxValue;

    /// <summary>The most bytes that the client had requested and not yet received.</summary>
    public long Peak { get; private set; }

    public List<OpCode> Requests { get; } = [];

    public bool HasFailed => Volatile.Read(ref _requestsLeft) < 0;

    public ZooKeeperClientOptions Configure(ZooKeeperClientOptions options) => options with
    {
        Connect = async (host, port, token) => HasFailed
            ? throw new IOException("the line has failed")
            : new LineStream(this, await zk.ConnectAsync(host, port, token)),
    };

    /// <summary>Lets so many more requests pass. The next one breaks the line.</summary>
    public void FailAfter(int requests) => Volatile.Write(ref _requestsLeft, requests);

    // A request begins with its xid and its operation, and a read continues with the length of its path and the path.
    private void OnRequest(ReadOnlySpan<byte> request)
    {
        var operation = (OpCode)BinaryPrimitives.ReadInt32BigEndian(request[4..]);
        if (operation != OpCode.Ping && Interlocked.Decrement(ref _requestsLeft) < 0)
            throw new IOException("the line has failed");
        lock (_gate)
        {
            Requests.Add(operation);
            if (operation == OpCode.GetData && request[12..].Count((byte)'/') > 1)
                Peak = Math.Max(Peak, _underWay += sizeOfChild);
        }
    }

    private void OnReceived(int bytes)
    {
        lock (_gate)
            _underWay = Math.Max(_underWay - bytes, 0);
    }

    private sealed class LineStream(MeteredLine line, Stream inner) : ForwardStream
    {
        private byte[] _unparsed = [];
        private bool _hasGreeted;

        public override bool CanRead => true;

        public override bool CanWrite => true;

        public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken token = default)
        {
            var count = await inner.ReadAsync(buffer, token).ConfigureAwait(false);
            line.OnReceived(count);
            return count;
        }

        public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken token = default)
        {
            Span<byte> left = (byte[])[.. _unparsed, .. buffer.Span];
            while (left.Length >= 4 && BinaryPrimitives.ReadInt32BigEndian(left) + 4 is var end && end <= left.Length)
            {
                if (_hasGreeted)
                    line.OnRequest(left[4..end]);
                _hasGreeted = true;
                left = left[end..];
            }

            _unparsed = left.ToArray();
            return inner.WriteAsync(buffer, token);
        }

        protected override void Dispose(bool disposing)
        {
            if (disposing)
                inner.Dispose();
            base.Dispose(disposing);
        }
    }
}

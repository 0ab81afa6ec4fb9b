using System.Buffers.Binary;
using System.Diagnostics;
using Quoll.Protocol;
using Quoll.Simulator.Clients;

namespace Quoll.Simulator.Programs;

/// <summary>
/// A simulated connection as the stream of bytes that a client expects. It splits these into frames, because simulated servers receive
/// whole frames.
/// </summary>
internal sealed class SimStream : Stream, ISimClient
{
    private readonly Simulation _simulation;
    private readonly SimProcess _process;
    private readonly SimConnection _connection;
    private readonly bool _eventsLackZxids;
    private readonly List<byte> _sent = [];
    private readonly Queue<byte> _received = new();
    private (int Xid, WriteFault Kind)? _fault;
    private TaskCompletionSource? _reader;
    private bool _greeted;
    private bool _ended;

    public SimStream(Simulation simulation, SimServer server, SimProcess process)
    {
        (_simulation, _process) = (simulation, process);
        _eventsLackZxids = simulation.Traits.EventsLackZxids;
        _connection = new SimConnection(simulation, server, this);
    }

    public override bool CanRead => true;

    public override bool CanSeek => false;

    public override bool CanWrite => true;

    public override long Length => throw new NotSupportedException();

    public override long Position
    {
        get => throw new NotSupportedException();
        set => throw new NotSupportedException();
    }

    /// <summary>Breaks the connection. Both sides are notified.</summary>
    public void Break()
    {
        _connection.Close();
        End();
    }

    void ISimClient.OnFrame(byte[] frame)
    {
        var isHit = _fault?.Xid == BinaryPrimitives.ReadInt32BigEndian(frame);
        if (!isHit || Strike())
            _process.Do(() => Receive(frame));
    }

    void ISimClient.OnLost(SimConnection connection) => _process.Do(End);

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        while (_received.Count == 0)
        {
            if (_ended)
                return 0;
            _reader = new TaskCompletionSource();
            using var registration = cancellationToken.UnsafeRegister(_ => _reader?.TrySetCanceled(cancellationToken), null);
            await _reader.Task.ConfigureAwait(false);
        }

        var count = Math.Min(buffer.Length, _received.Count);
        for (var i = 0; i < count; i++)
            buffer.Span[i] = _received.Dequeue();
        return count;
    }

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (_ended)
            throw new IOException("the connection is broken");
        _sent.AddRange(buffer.Span);
        while (_sent.Count >= 4 && Length32() is var length && _sent.Count - 4 >= length)
        {
            var frame = _sent.GetRange(4, length).ToArray();
            _sent.RemoveRange(0, 4 + length);
            if (_greeted)
                Send(frame);
            else
                _connection.Connect(frame);
            _greeted = true;
        }

        return ValueTask.CompletedTask;
    }

    public override void Flush()
    {
    }

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    protected override void Dispose(bool disposing)
    {
        Break();
        base.Dispose(disposing);
    }

    private void Send(byte[] frame)
    {
        var operation = (OpCode)BinaryPrimitives.ReadInt32BigEndian(frame.AsSpan(4));
        var isWrite = operation is OpCode.Create or OpCode.Create2 or OpCode.CreateContainer or OpCode.CreateIfNotExists
            or OpCode.SetData or OpCode.Delete or OpCode.Multi;
        if (isWrite && _process.OnWrite() is { } kind && _fault is null)
        {
            _simulation.Say($"process {_process.Number}: {kind} at its {operation}");
            _fault = (BinaryPrimitives.ReadInt32BigEndian(frame), kind);
            if (kind is WriteFault.CrashBefore or WriteFault.RequestLost)
            {
                // The client is in the middle of its write, so it notices the fault in a later step.
                _connection.Close();
                _simulation.After(0, () => Strike());
            }
        }

        _connection.Send(frame, _ => { }, _ => { });
    }

    // Returns true if the reply still reaches the process.
    private bool Strike()
    {
        var kind = _fault!.Value.Kind;
        _fault = null;
        switch (kind)
        {
            case WriteFault.CrashBefore or WriteFault.CrashAfter:
                _process.Crash();
                return false;
            case WriteFault.RequestLost or WriteFault.ReplyLost:
                _connection.Close();
                _process.Do(End);
                return false;
            case WriteFault.PauseBeforeReply:
                _process.Pause(_simulation.Between(2_000_000, 10_000_000));
                return true;
            default:
                throw new UnreachableException($"no meaning for {kind}");
        }
    }

    private void Receive(byte[] frame)
    {
        if (_process.LosesFrame())
        {
            Break();
            return;
        }

        Span<byte> length = stackalloc byte[4];
        BinaryPrimitives.WriteInt32BigEndian(length, frame.Length);
        foreach (var part in length)
            _received.Enqueue(part);
        foreach (var part in _eventsLackZxids ? WithoutEventZxid(frame) : frame)
            _received.Enqueue(part);
        Wake();
    }

    // Changes a copy, because the simulation's checks may keep the frame.
    private static byte[] WithoutEventZxid(byte[] frame)
    {
        if (BinaryPrimitives.ReadInt32BigEndian(frame) != ReservedXid.Notification)
            return frame;
        byte[] copy = [.. frame];
        BinaryPrimitives.WriteInt64BigEndian(copy.AsSpan(4), -1);
        return copy;
    }

    private int Length32() => BinaryPrimitives.ReadInt32BigEndian(System.Runtime.InteropServices.CollectionsMarshal.AsSpan(_sent));

    private void End()
    {
        _ended = true;
        _process.Forget(this);
        Wake();
    }

    private void Wake()
    {
        var reader = _reader;
        _reader = null;
        reader?.TrySetResult();
    }
}

using System.Buffers.Binary;
using System.Collections.Concurrent;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using Quoll.Protocol;

namespace Quoll.Interop.Shell;

/// <summary>A relay that lets a test act just before a certain request of a command reaches the server.</summary>
internal sealed class RequestHooks : IAsyncDisposable
{
    private readonly ConcurrentDictionary<(OpCode, int), Func<Task>> _hooks = new();
    private readonly ConcurrentDictionary<OpCode, int> _numbers = new();
    private readonly ConcurrentQueue<OpCode> _sent = new();
    private readonly RelaySet _relay;
    private int _losesReply;

    public RequestHooks() => _relay = new RelaySet { OpenStream = socket => new HookedStream(socket, this) };

    /// <summary>The requests so far, without pings.</summary>
    public IReadOnlyCollection<OpCode> Sent => _sent;

    public string To(string server) => _relay.To(server);

    /// <summary>Runs an action before a request of a kind. The first of that kind has the number 1.</summary>
    public void Before(OpCode request, int number, Func<Task> action) => _hooks[(request, number)] = action;

    /// <summary>Lets the server execute the first request of a kind, and closes the connection at its reply.</summary>
    public void LoseReplyTo(OpCode request) =>
        Before(request, 1, () => Task.FromResult(Interlocked.Exchange(ref _losesReply, 1)));

    public ValueTask DisposeAsync() => _relay.DisposeAsync();

    private sealed class HookedStream(Socket socket, RequestHooks hooks) : NetworkStream(socket)
    {
        private readonly List<byte> _bytes = [];
        private int _next;

        public override async ValueTask WriteAsync(
            ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
        {
            _bytes.AddRange(buffer.Span);
            for (; _next + 12 <= _bytes.Count; _next += 4 + NumberAt(_next))
            {
                // The first frame is the handshake.
                var request = (OpCode)NumberAt(_next + 8);
                if (_next == 0 || request == OpCode.Ping)
                    continue;
                hooks._sent.Enqueue(request);
                var number = hooks._numbers.AddOrUpdate(request, 1, (_, last) => last + 1);
                if (hooks._hooks.TryGetValue((request, number), out var action))
                    await action();
            }

            await base.WriteAsync(buffer, cancellationToken);
        }

        public override async ValueTask<int> ReadAsync(
            Memory<byte> buffer, CancellationToken cancellationToken = default)
        {
            var read = await base.ReadAsync(buffer, cancellationToken);
            var isPing = read == 20 && BinaryPrimitives.ReadInt32BigEndian(buffer.Span[4..]) == -2;
            return !isPing && Interlocked.Exchange(ref hooks._losesReply, 0) == 1 ? 0 : read;
        }

        private int NumberAt(int at) => BinaryPrimitives.ReadInt32BigEndian(CollectionsMarshal.AsSpan(_bytes)[at..]);
    }
}

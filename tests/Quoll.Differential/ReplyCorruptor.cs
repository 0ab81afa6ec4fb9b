using System.Net;

namespace Quoll.Differential;

/// <summary>A proxy that flips the last bit of a server's replies to one request type. The tester must notice it.</summary>
internal sealed class ReplyCorruptor(Endpoint server, int type) : IAsyncDisposable
{
    private readonly RelaySet _relay = new()
    {
        OpenStream = socket => new FrameStream(
            socket, _ => false, (op, frame) => (int?)op == type ? [.. frame[..^1], (byte)(frame[^1] ^ 1)] : frame),
    };

    public Endpoint Endpoint => new("127.0.0.1", _relay.To(new DnsEndPoint(server.Host, server.Port)));

    public ValueTask DisposeAsync() => _relay.DisposeAsync();
}

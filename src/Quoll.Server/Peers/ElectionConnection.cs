using System.Buffers;
using System.Buffers.Binary;
using System.IO.Pipelines;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Quoll.Protocol.Platform;
using Quoll.Server.Ports;

namespace Quoll.Server.Peers;

/// <summary>
/// A connection between the election ports of two servers, after the initial message. A length precedes each message. Only the newest
/// message matters, so it replaces one that still waits.
/// </summary>
internal sealed class ElectionConnection(long server, ConnectionContext context)
{
    private const int MaxMessageLength = 512 * 1024;
    private readonly Lock _gate = new();
    private byte[]? _next;
    private bool _sending;

    public long Server => server;

    /// <summary>The other server's address, for the log.</summary>
    public string Remote => RemoteAddress.Of(context.RemoteEndPoint);

    /// <summary>
    /// Keeps the connection alive between elections, so that firewalls do not drop it, and closes it soon after a message was not
    /// acknowledged.
    /// </summary>
    /// <param name="probedAfter">The time (ms) after which TCP probes an idle connection.</param>
    /// <param name="forgottenAfter">The longest time (ms) for which a message may stay unacknowledged.</param>
    public void NoticeSilence(int probedAfter, long forgottenAfter)
    {
        if (context.Features.Get<IConnectionSocketFeature>()?.Socket is not { } socket)
            return;
        try
        {
            socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
            socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, probedAfter / 1000);
            socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveInterval, 10);
            socket.LimitRetransmissions((int)forgottenAfter);
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            // The connection has ended already; its reader notices.
        }
    }

    /// <summary>Reads until the connection ends. Returns a description of an invalid message; null if there was none.</summary>
    /// <param name="take">Receives each message; the next one is read when its task has completed.</param>
    public async Task<string?> RunAsync(Func<byte[], Task> take)
    {
        var input = context.Transport.Input;
        try
        {
            while (true)
            {
                var result = await input.ReadAsync();
                var rest = result.Buffer;
                while (TryTake(ref rest, out var message))
                    await take(message);
                input.AdvanceTo(rest.Start, rest.End);
                if (result.IsCompleted || result.IsCanceled)
                    return null;
            }
        }
        catch (InvalidDataException e)
        {
            return e.Message;
        }
        catch (Exception e) when (e is OperationCanceledException or IOException or SocketException)
        {
            return null;
        }
    }

    public void Send(byte[] message)
    {
        lock (_gate)
        {
            _next = message;
            if (_sending)
                return;
            _sending = true;
        }

        _ = SendAllAsync();
    }

    public void Abort()
    {
        context.Abort();
        context.Transport.Input.CancelPendingRead();
    }

    private static bool TryTake(ref ReadOnlySequence<byte> rest, out byte[] message)
    {
        message = [];
        var reader = new SequenceReader<byte>(rest);
        if (!reader.TryReadBigEndian(out int length))
            return false;
        if (length is <= 0 or > MaxMessageLength)
            throw new InvalidDataException($"a message of {length} bytes");
        if (reader.Remaining < length)
            return false;
        message = rest.Slice(4, length).ToArray();
        rest = rest.Slice(4 + length);
        return true;
    }

    private async Task SendAllAsync()
    {
        var output = context.Transport.Output;
        while (TryNext() is { } message)
        {
            try
            {
                Write(output, message);
                if ((await output.FlushAsync()).IsCompleted)
                    return;
            }
            catch (Exception e) when (e is OperationCanceledException or IOException or SocketException or InvalidOperationException)
            {
                return;   // the reader ends, too, and reports it
            }
        }
    }

    private byte[]? TryNext()
    {
        lock (_gate)
        {
            var next = _next;
            _next = null;
            _sending = next is not null;
            return next;
        }
    }

    private static void Write(PipeWriter output, byte[] message)
    {
        BinaryPrimitives.WriteInt32BigEndian(output.GetSpan(4), message.Length);
        output.Advance(4);
        output.Write(message);
    }
}

using System.Buffers.Binary;
using System.Net.Sockets;
using System.Threading.Channels;
using Microsoft.AspNetCore.Connections;
using Quoll.Core;
using Quoll.Protocol.Jute;
using Quoll.Protocol.Platform;
using Quoll.Server.Ports;
using Quoll.Server.Tls;

namespace Quoll.Server.Peers;

/// <summary>
/// A connection between the election ports of two servers, after the initial message. A length precedes each message. Only the newest
/// message matters, so it replaces one that still waits.
/// </summary>
internal sealed class ElectionConnection(ConnectionContext context)
{
    private const int MaxMessageLength = 512 * 1024;
    private readonly Channel<byte[]> _newest = Channel.CreateBounded<byte[]>(new BoundedChannelOptions(1)
    {
        FullMode = BoundedChannelFullMode.DropOldest,
        AllowSynchronousContinuations = true,
    });

    public ConnectionContext Context => context;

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
        if (context.Tcp?.Socket is not { } socket)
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
    /// <param name="take">
    /// Receives each message, and describes one that is invalid. The next one is read when its task has completed.
    /// </param>
    public async Task<string?> RunAsync(Func<byte[], Task<string?>> take)
    {
        context.Tcp?.ContinuesInline = true;
        _ = SendAllAsync();
        var input = context.Transport.Input.AsStream(leaveOpen: true);
        var header = new byte[sizeof(int)];
        try
        {
            while (true)
            {
                await input.ReadExactlyAsync(header);
                var length = BinaryPrimitives.ReadInt32BigEndian(header);
                if (length is <= 0 or > MaxMessageLength)
                    return $"a message of {length} bytes, which is not a valid length for an election message";
                var message = new byte[length];
                await input.ReadExactlyAsync(message);
                if (await take(message) is { } fault)
                    return fault;
            }
        }
        catch (Exception e) when (e is OperationCanceledException or IOException or SocketException)
        {
            return null;
        }
    }

    public void Send(byte[] message) => _newest.Writer.TryWrite(message);

    public void Abort()
    {
        context.Abort();
        context.Transport.Input.CancelPendingRead();
    }

    private async Task SendAllAsync()
    {
        var output = context.Transport.Output;
        await foreach (var message in _newest.Reader.ReadAllAsync())
        {
            try
            {
                output.WriteRecord(new JuteBytes(message));
                if ((await output.FlushAsync()).IsCompleted)
                    return;
            }
            catch (Exception e) when (e is OperationCanceledException or IOException or SocketException or InvalidOperationException)
            {
                return;   // the reader ends, too, and reports it
            }
        }
    }
}

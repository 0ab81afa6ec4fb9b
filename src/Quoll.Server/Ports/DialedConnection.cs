using System.Buffers;
using System.IO.Pipelines;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;

namespace Quoll.Server.Ports;

/// <summary>
/// An outgoing connection. Kestrel's own class reads into buffers of 4 KB, and allocates them again and again; this one takes larger
/// buffers from a pool.
/// </summary>
internal sealed class DialedConnection : DefaultConnectionContext, IDuplexPipe, IConnectionSocketFeature
{
    private const int BlockSize = 32 * 1024;

    public DialedConnection(Socket socket, MemoryPool<byte> buffers)
    {
        Socket = socket;
        RemoteEndPoint = socket.RemoteEndPoint;
        LocalEndPoint = socket.LocalEndPoint;
        var stream = new NetworkStream(socket, ownsSocket: false);
        Input = PipeReader.Create(stream, new StreamPipeReaderOptions(buffers, BlockSize, leaveOpen: true));
        Output = PipeWriter.Create(stream, new StreamPipeWriterOptions(buffers, BlockSize, leaveOpen: true));
        Transport = this;
        Features.Set<IConnectionSocketFeature>(this);
    }

    public Socket Socket { get; }

    public PipeReader Input { get; }

    public PipeWriter Output { get; }

    /// <summary>Shuts the socket down, which ends pending reads and writes.</summary>
    public override void Abort(ConnectionAbortedException abortReason)
    {
        try
        {
            Socket.Shutdown(SocketShutdown.Both);
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            // The connection is closed already.
        }
    }

    public override async ValueTask DisposeAsync()
    {
        Abort();
        await Input.CompleteAsync();
        Socket.Dispose();
        await base.DisposeAsync();
    }
}

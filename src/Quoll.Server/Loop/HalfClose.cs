using System.Net.Sockets;

namespace Quoll.Server.Loop;

/// <summary>
/// Ends the sending half of a connection, while the server goes on reading. Kestrel can only close both halves, and the
/// kernel then answers the client's next bytes with a reset.
/// </summary>
internal sealed class HalfClose(Socket socket)
{
    /// <summary>
    /// Kestrel fills a socket as soon as it has room. If that room stays, Kestrel has nothing left to send.
    /// </summary>
    private const int LooksWithRoom = 3;

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(2);
    private Task? _ending;

    /// <summary>All bytes are flushed.</summary>
    public void Begin() => _ending ??= EndAsync();

    private async Task EndAsync()
    {
        try
        {
            for (var looks = 0; looks < LooksWithRoom; looks = socket.Poll(0, SelectMode.SelectWrite) ? looks + 1 : 0)
                await Task.Delay(Pause);
            socket.Shutdown(SocketShutdown.Send);
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            // The client has closed the connection first, or the server has stopped waiting for that.
        }
    }
}

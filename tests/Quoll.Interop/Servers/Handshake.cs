using System.Net;
using System.Net.Sockets;
using System.Text;

namespace Quoll.Interop.Servers;

/// <summary>Two requests over a plain socket that show whether a server is serving.</summary>
internal static class Handshake
{
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(5);

    // Short, because Apache 3.8 never replies on a connection that was opened a moment too early. The next connection gets a reply.
    private static readonly TimeSpan ProbeTimeout = TimeSpan.FromMilliseconds(500);

    /// <summary>Tries to resume a session that does not exist. A serving server refuses this at once, and logs nothing.</summary>
    public static async Task<bool> IsAnsweredAsync(IPEndPoint at)
    {
        using var timeout = new CancellationTokenSource(ProbeTimeout);
        try
        {
            using var client = new TcpClient();
            await client.ConnectAsync(at, timeout.Token);
            var stream = client.GetStream();
            await stream.WriteAsync(ResumeUnknownSession(), timeout.Token);
            var answer = new byte[4 + 37];
            await stream.ReadExactlyAsync(answer, timeout.Token);
            return answer[3] == 37;
        }
        catch (Exception failure) when (failure is SocketException or IOException or OperationCanceledException)
        {
            return false;
        }
    }

    /// <summary>Sends a four-letter word and returns the whole reply.</summary>
    public static async Task<string> AskAsync(IPEndPoint at, string word)
    {
        using var timeout = new CancellationTokenSource(WaitTimeout);
        using var client = new TcpClient();
        await client.ConnectAsync(at, timeout.Token);
        await client.GetStream().WriteAsync(Encoding.ASCII.GetBytes(word), timeout.Token);
        using var reader = new StreamReader(client.GetStream());
        return await reader.ReadToEndAsync(timeout.Token);
    }

    private static byte[] ResumeUnknownSession()
    {
        // length 45 · version int · last zxid long · timeout int · session id long · password buffer of 16 · read-only byte
        var frame = new byte[4 + 45];
        frame[3] = 45;
        frame[4 + 4 + 8 + 2] = 0x27;
        frame[4 + 4 + 8 + 4 + 7] = 1;
        frame[4 + 4 + 8 + 4 + 8 + 3] = 16;
        return frame;
    }
}

using System.IO.Pipelines;
using System.Net.Sockets;
using Quoll.Server.Loop;

namespace Quoll.Server.Peers;

/// <summary>Reads a link from its pipe, on a server without epoll.</summary>
internal sealed class PipeLinkReader(PipeReader input, PeerLink link, PeerLoop loop) : ILinkReader
{
    private TaskCompletionSource? _taken;

    public async Task RunAsync()
    {
        try
        {
            for (var result = await input.ReadAsync(); !result.IsCanceled; result = await input.ReadAsync())
            {
                if (!result.Buffer.IsEmpty)
                {
                    // This continues on the thread that takes the bytes, so that a link does not need the thread pool.
                    var taken = _taken = new TaskCompletionSource();
                    link.Offer(result.Buffer);
                    loop.Run();
                    await taken.Task;
                }

                input.AdvanceTo(result.Buffer.End);
                if (result.IsCompleted)
                    return;
            }
        }
        catch (Exception e) when (e is OperationCanceledException or IOException or SocketException)
        {
            // The other server disconnected, which ends the reading.
        }
    }

    public void Resume() => _taken!.SetResult();

    public void Stop() => input.CancelPendingRead();
}

using System.Net;
using System.Net.Sockets;
using Quoll.Interop.Shell;

namespace Quoll.Interop.Ensembles;

/// <summary><c>quoll replace</c> concludes nothing from one question that a server has not answered.</summary>
public sealed class MissedAnswerTests
{
    private int _questions;
    private int _missed;

    [Fact]
    public async Task A_server_that_misses_any_one_question_is_not_taken_for_Apaches()
    {
        await using var ensemble = await EnsembleRun.StartAsync(EnsemblePlan.Of(3));
        using var proxy = new TcpListener(IPAddress.Loopback, 0);
        using var end = new CancellationTokenSource();
        proxy.Start();
        var relay = RelayAsync(proxy, IPEndPoint.Parse(ensemble[1].Address), end.Token);
        var shell = new QuollShell($"{ensemble[2].Address},{ensemble[3].Address},{proxy.LocalEndpoint}");

        do
        {
            (_questions, _missed) = (0, _missed + 1);
            using var guide = shell.Start("replace", "--to", "quoll");
            var told = await guide.ExpectAsync(line => !line.StartsWith("waiting: ", StringComparison.Ordinal));
            Assert.Equal("All 3 servers run Quoll.", told);
            Assert.Equal(0, await guide.EndAsync());
        }
        while (_questions >= _missed);

        Assert.True(_missed > 2, "the command has not used the proxy");
        await end.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => relay);
    }

    private async Task RelayAsync(TcpListener proxy, IPEndPoint server, CancellationToken end)
    {
        while (true)
            _ = ForwardAsync(await proxy.AcceptTcpClientAsync(end), server, end);
    }

    private async Task ForwardAsync(TcpClient accepted, IPEndPoint server, CancellationToken end)
    {
        using TcpClient client = accepted, upstream = new();
        var first = new byte[4];
        await client.GetStream().ReadExactlyAsync(first, end);
        if (first.AsSpan().SequenceEqual("srvr"u8) && Interlocked.Increment(ref _questions) == _missed)
            return;
        await upstream.ConnectAsync(server, end);
        var (near, far) = (client.GetStream(), upstream.GetStream());
        await far.WriteAsync(first, end);
        _ = near.CopyToAsync(far, end);
        await far.CopyToAsync(near, end);
    }
}

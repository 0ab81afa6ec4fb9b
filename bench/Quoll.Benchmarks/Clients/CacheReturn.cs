using System.Diagnostics;
using System.Globalization;
using System.Net.Sockets;
using Quoll.Client;
using Quoll.Recipes;

namespace Quoll.Benchmarks.Clients;

/// <summary>Measures what a cache needs to be fresh again, after 100 changes while it had no connection.</summary>
internal sealed class CacheReturn(string server, string path)
{
    private const int Changes = 100;
    private const int WarmUpRounds = 3;

    private Task _mayConnect = Task.CompletedTask;
    private Action _cut = () => { };

    /// <param name="rounds">Each prints a line.</param>
    /// <param name="overflows">Other changes displace the missed events, so that the cache reads everything.</param>
    public async Task MeasureAsync(int rounds, bool overflows)
    {
        await using var writer = await ZooKeeperClient.ConnectAsync(server);
        await using var reader = await ZooKeeperClient.ConnectAsync(
            new ZooKeeperClientOptions { ConnectionString = server, Connect = ConnectAsync });
        await using var cache = new TreeCache(reader, path);
        await using var changes = cache.ObserveAsync().GetAsyncEnumerator();
        await UntilAsync(changes, TreeChangeKind.Fresh);
        var leaves = cache.Snapshot.Root!.Children.Values.SelectMany(parent => parent.Children.Values).Take(Changes);
        var elsewhere = $"/{new string('x', 100_000)}";
        await writer.TryCreateAsync(elsewhere);
        string[] paths = [.. leaves.Select(leaf => leaf.Path), .. Enumerable.Repeat(elsewhere, overflows ? 50 : 0)];
        for (var round = -WarmUpRounds; round < rounds; round++)
        {
            var over = new TaskCompletionSource();
            _mayConnect = over.Task;
            _cut();
            await UntilAsync(changes, TreeChangeKind.Stale);
            foreach (var changed in paths)
                await writer.SetAsync(changed, "changed");
            await Task.Delay(500);   // longer than the client's pause before it connects
            var (before, start) = (await ReceivedAsync(), Stopwatch.GetTimestamp());
            over.SetResult();
            var seen = await UntilAsync(changes, TreeChangeKind.Fresh);
            var (time, requests) = (Stopwatch.GetElapsedTime(start), await ReceivedAsync() - before);
            if (seen != Changes)
                throw new InvalidOperationException($"The cache has reported {seen} changes.");
            if (round >= 0)
                Console.WriteLine(FormattableString.Invariant($"ms={time.TotalMilliseconds:0.0} requests={requests}"));
        }
    }

    private static async Task<int> UntilAsync(IAsyncEnumerator<TreeChange> changes, TreeChangeKind kind)
    {
        var count = 0;
        while (await changes.MoveNextAsync() && changes.Current.Kind != kind)
            count++;
        return count;
    }

    private async ValueTask<Stream> ConnectAsync(string host, int port, CancellationToken stop)
    {
        await _mayConnect.WaitAsync(stop);
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        await socket.ConnectAsync(host, port, stop);
        _cut = () => socket.Shutdown(SocketShutdown.Both);
        return new NetworkStream(socket, ownsSocket: true);
    }

    private async Task<long> ReceivedAsync()
    {
        using var connection = new TcpClient();
        await connection.ConnectAsync(System.Net.IPEndPoint.Parse(server));
        await connection.GetStream().WriteAsync("srvr"u8.ToArray());
        using var answer = new StreamReader(connection.GetStream());
        var text = await answer.ReadToEndAsync();
        return long.Parse(text.Split("Received: ")[1].Split()[0], CultureInfo.InvariantCulture);
    }
}

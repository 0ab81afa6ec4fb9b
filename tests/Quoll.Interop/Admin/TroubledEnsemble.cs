using Quoll.Client;
using Quoll.Interop.Servers;
using Quoll.Recipes;

namespace Quoll.Interop.Admin;

/// <summary>
/// The README's three servers, on free ports, with a flooder, leaks of watches and znodes, and a stuck lock. The first
/// server has the console, the second one leads, and the clients are connected to the third.
/// </summary>
internal sealed class TroubledEnsemble : IAsyncDisposable
{
    private readonly int _adminPort = LoopbackPorts.Free();
    private readonly List<ZooKeeperClient> _clients = [];
    private readonly CancellationTokenSource _end = new();
    private readonly List<Task> _running = [];

    public ServerProcess[] Servers { get; } =
        [.. Enumerable.Range(0, 3).Select(_ => ServerProcess.Create(ServerKind.Quoll))];

    public string ConsoleAddress => $"http://127.0.0.1:{_adminPort}/";

    public ZooKeeperClient Flooder { get; private set; } = null!;

    public ZooKeeperClient Leaker { get; private set; } = null!;

    public async Task StartAsync()
    {
        await StartServersAsync();
        await LeakAsync();
        await LockAsync();
        Flooder = await ConnectAsync();
        await Flooder.CreateAsync("/hot", "x");
        _running.Add(FloodAsync());
    }

    /// <summary>Ends the clients, and throws if one of their requests has failed.</summary>
    public async Task EndClientsAsync()
    {
        await _end.CancelAsync();
        foreach (var task in _running)
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => task);
        await CloseClientsAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await _end.CancelAsync();
        await CloseClientsAsync();
        foreach (var server in Servers)
            await server.DisposeAsync();
        _end.Dispose();
    }

    private async Task StartServersAsync()
    {
        string[] members =
        [
            .. Servers.Select((server, i) =>
                $"server.{i + 1}=127.0.0.1:{LoopbackPorts.Free()}:{LoopbackPorts.Free()};{server.Address}"),
        ];
        string[] common = ["tickTime=2000", "initLimit=10", "syncLimit=5", $"admin.serverPort={_adminPort}"];
        foreach (var (i, server) in Servers.Index())
        {
            // This replaces the settings of other tests, such as their whitelist.
            File.WriteAllLines(server.ConfigFile, [$"dataDir={server.DataDirectory}", .. common, .. members]);
            File.WriteAllText(Path.Combine(server.DataDirectory, "myid"), $"{i + 1}");
            server.Begin();
            await (i == 0 ? server.UntilPortsAreOpenAsync(_adminPort) : server.UntilAnswersAsync());
        }
    }

    private async Task LeakAsync()
    {
        Leaker = await ConnectAsync();
        foreach (var path in (string[])["/app", "/app/config", "/jobs", "/jobs/done"])
            await Leaker.CreateAsync(path, "right");
        await Task.WhenAll(Enumerable.Range(0, 200).Select(i =>
            Leaker.CreateAsync($"/jobs/done/{i}", new byte[1000]).AsTask()));
        await Task.WhenAll(Enumerable.Range(0, 1500).Select(i => Leaker.ExistsAndWatchAsync($"/never-{i}").AsTask()));
    }

    private async Task LockAsync()
    {
        var (holder, waiter) = (await ConnectAsync(), await ConnectAsync());
        await LockOf(holder, "/locks/report", "worker-a").AcquireAsync(_end.Token);

        // A copy of a tree leaves such a persistent znode, which no session's end deletes.
        await holder.CreateAsync("/locks/copied", "");
        await holder.CreateAsync($"/locks/copied/_c_{Guid.NewGuid()}-lock-0000000000", "");
        foreach (var path in (string[])["/locks/report", "/locks/copied"])
        {
            _running.Add(WaitAsync(LockOf(waiter, path, "worker-b")));
            await Deadline.UntilAsync(TimeSpan.FromMinutes(1), $"a client waits for {path}", async () =>
                (await waiter.GetChildrenAsync(path)).Names.Length == 2);
        }
    }

    private static DistributedLock LockOf(ZooKeeperClient client, string path, string name) =>
        new(client, path, new LockOptions { Identity = name });

    private async Task WaitAsync(DistributedLock wanted) => await wanted.AcquireAsync(_end.Token);

    // The flood is paced, so that a small machine has time left for the browser.
    private async Task FloodAsync()
    {
        using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(50));
        while (await pace.WaitForNextTickAsync(_end.Token))
            await Task.WhenAll(Enumerable.Range(0, 50).Select(_ => Flooder.GetAsync("/hot").AsTask()));
    }

    private async Task<ZooKeeperClient> ConnectAsync()
    {
        _clients.Add(await ZooKeeperClient.ConnectAsync(Servers[2].Address));
        return _clients[^1];
    }

    private async Task CloseClientsAsync()
    {
        foreach (var client in _clients)
            await client.DisposeAsync();
        _clients.Clear();
    }
}

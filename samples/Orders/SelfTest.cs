using Quoll.Client;
using Quoll.Testing;

namespace Orders;

/// <summary>Tests the whole service on three servers inside this process.</summary>
internal static class SelfTest
{
    public static async Task RunAsync()
    {
        await using var zk = await TestEnsemble.StartAsync(new TestEnsembleOptions { Servers = 3, ListenOnLoopback = true });
        await using var app = OrdersService.Build(
            $"--ZooKeeper:ConnectionString={zk.LoopbackConnectionString}", "--urls=http://127.0.0.1:0");
        await app.StartAsync();
        using var http = new HttpClient { BaseAddress = new Uri(app.Urls.First()) };

        await zk.Leader!.CrashAsync();
        await using var client = zk.CreateClient();
        await client.CreateAsync("/config/orders/Currency", "CHF", new CreateOptions { CreatesParents = true });

        await CheckAsync("configuration", async () => await http.GetStringAsync("/currency") == "CHF");
        await CheckAsync("lock", async () => (await http.PostAsync("/orders/7/ship", null)).IsSuccessStatusCode);
        await CheckAsync("leader", async () => await client.ExistsAsync("/report") is { Version: > 0 });
        await CheckAsync("job", async () => await client.ExistsAsync("/jobs/summary/record") is not null);
        await CheckAsync("registration", async () => await client.ExistsAsync("/services/orders") is { NumChildren: 1 });
        await CheckAsync("discovery", async () => (await http.GetAsync("/any")).IsSuccessStatusCode);
        await CheckAsync("health", async () => await http.GetStringAsync("/health") == "Healthy");
        await app.StopAsync();
        Console.WriteLine($"All works on .NET {Environment.Version.Major}.");
    }

    private static async Task CheckAsync(string what, Func<Task<bool>> works)
    {
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(30));
        while (!await works())
        {
            if (timeout.IsCancellationRequested)
                throw new TimeoutException($"{what} does not work");
            await Task.Delay(50);
        }
    }
}

using System.Globalization;
using Quoll.Client;
using Quoll.Recipes;
using Quoll.ServiceDiscovery;

namespace Quoll.Samples.SearchCluster;

/// <summary>
/// Serves one part. While it rebuilds its index, it is out of service, and the part's other server answers.
/// </summary>
internal sealed class IndexServer(
    SampleRun run, PartIndex first, ZooKeeperClient client, ServicePresence presence) : BackgroundService
{
    // Reading a few pages takes no time; this simulates a large collection.
    private static readonly TimeSpan BuildTime = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan TimeBetweenBuilds = TimeSpan.FromSeconds(5);
    private static readonly HttpClient Peers = new() { Timeout = TimeSpan.FromSeconds(2) };

    private static readonly string Id = $"{Guid.NewGuid()}";

    private readonly int _part = first.Part;
    private volatile PartIndex? _index = first;

    public static async Task RunAsync(SampleRun run)
    {
        var part = int.Parse(run.Arguments[1], CultureInfo.InvariantCulture);
        var builder = Web.CreateBuilder(run);
        builder.Services.AddZooKeeperServiceInstance($"part{part}", instance => instance with { Id = Id });
        builder.Services.AddSingleton(run).AddSingleton(PartIndex.Build(part)).AddSingleton<IndexServer>()
            .AddHostedService(services => services.GetRequiredService<IndexServer>());
        var app = builder.BuildServer();

        // During a rebuild, the library refuses calls for the part's name. A direct call still arrives here.
        app.MapGet($"/parts/{part}", (string q, IndexServer server) => server._index is { } index
            ? Results.Ok(index.Search(q))
            : Results.StatusCode(StatusCodes.Status503ServiceUnavailable));
        await app.RunAsync(run.Stop);
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        while (true)
        {
            await Task.Delay(TimeBetweenBuilds, stoppingToken);
            try
            {
                await RebuildAsync(_part, stoppingToken);
            }
            catch (ZooKeeperException e)
            {
                Console.WriteLine($"{run.Arguments[0]} rebuilds later: {e.Message}");
            }
        }
    }

    // The lock lets one server of a part leave at a time.
    private async Task RebuildAsync(int part, CancellationToken stop)
    {
        await using var turn = await new DistributedLock(client, $"/search/rebuilding/{part}").AcquireAsync(stop);
        if (!await AnotherServesAsync(part, stop))
            return;
        await using (await presence.LeaveAsync(stop))
        {
            _index = null;
            await Task.Delay(BuildTime, stop);
            _index = PartIndex.Build(part);
        }

        Console.WriteLine($"{run.Arguments[0]} has rebuilt part {part}");
    }

    // A frozen or killed server stays listed until its session ends, so only its answer counts.
    private async Task<bool> AnotherServesAsync(int part, CancellationToken stop)
    {
        var listed = await new ServiceRegistry(client, "/services").ResolveAsync($"part{part}", stop);
        foreach (var peer in listed.Where(each => each.Id != Id))
        {
            try
            {
                var health = new UriBuilder("http", peer.Address, peer.Port ?? 80, "/health").Uri;
                using var answer = await Peers.GetAsync(health, stop);
                if (answer.IsSuccessStatusCode)
                    return true;
            }
            catch (Exception e) when (e is HttpRequestException or { InnerException: TimeoutException })
            {
                Console.WriteLine($"{run.Arguments[0]} gets no answer from {peer.Address}:{peer.Port}");
            }
        }

        return false;
    }
}

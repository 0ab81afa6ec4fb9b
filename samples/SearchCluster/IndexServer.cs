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

    private readonly int _part = first.Part;
    private volatile PartIndex? _index = first;

    public static async Task RunAsync(SampleRun run)
    {
        var part = int.Parse(run.Arguments[1], CultureInfo.InvariantCulture);
        var builder = Web.CreateBuilder(run);
        builder.Services.AddZooKeeperServiceInstance($"part{part}");
        builder.Services.AddSingleton(run).AddSingleton(PartIndex.Build(part)).AddSingleton<IndexServer>()
            .AddHostedService(services => services.GetRequiredService<IndexServer>());
        var app = builder.Build();

        // A caller that is cut off from ZooKeeper still calls during a rebuild. After a 503, it tries the other server.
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
        if ((await new ServiceRegistry(client, "/services").ResolveAsync($"part{part}", stop)).Count < 2)
            return;
        await using (await presence.LeaveAsync(stop))
        {
            _index = null;
            await Task.Delay(BuildTime, stop);
            _index = PartIndex.Build(part);
        }

        Console.WriteLine($"{run.Arguments[0]} has rebuilt part {part}");
    }
}

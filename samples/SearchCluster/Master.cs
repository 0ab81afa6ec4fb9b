using Quoll.Extensions;
using Quoll.Recipes;

namespace Quoll.Samples.SearchCluster;

/// <summary>A master's answer to a query.</summary>
/// <param name="Master">The name of the master.</param>
/// <param name="Missing">The parts of the collection for which no server answered.</param>
/// <param name="Hits">The best hits of all parts.</param>
internal sealed record Answer(string Master, IReadOnlyList<int> Missing, IReadOnlyList<Hit> Hits);

/// <summary>The master or the standby. Both can answer queries; the election decides which of them is called.</summary>
internal sealed class Master(SampleRun run) : ILeaderService
{
    public static readonly TimeSpan PartTimeout = TimeSpan.FromSeconds(6);

    public static async Task RunAsync(SampleRun run)
    {
        var builder = Web.CreateBuilder(run);
        builder.Services.AddSingleton(run).AddZooKeeperLeaderService<Master>("master", "/search/masters");
        builder.Services.AddCaller(eachTry: PartTimeout / 4, total: PartTimeout);
        await using var app = builder.BuildServer();
        app.MapGet("/search", (string q, HttpClient http, CancellationToken aborted) =>
            SearchAsync(run.Arguments[0], q, http, aborted));
        await app.StartAsync(run.Stop);

        // One query of its own lets a standby compile its code and learn the parts' addresses before a takeover.
        var own = new UriBuilder(app.Urls.First()) { Host = "127.0.0.1" }.Uri;
        await app.Services.GetRequiredService<HttpClient>().TryGetAsync<Answer>($"{own}search?q=quorum", run.Stop);
        await app.WaitForShutdownAsync(run.Stop);
    }

    // The master has nothing else to do: the library publishes its address while this method runs.
    public Task ExecuteAsync(LockHandle leadership, CancellationToken cancellationToken)
    {
        Console.WriteLine($"{run.Arguments[0]} is the master");
        return Task.Delay(Timeout.Infinite, cancellationToken);
    }

    private static async Task<Answer> SearchAsync(string name, string q, HttpClient http, CancellationToken aborted)
    {
        var parts = Enumerable.Range(1, PartIndex.Parts).ToArray();
        var hits = await Task.WhenAll(parts.Select(part =>
            http.TryGetAsync<Hit[]>($"http://part{part}/parts/{part}?q={Uri.EscapeDataString(q)}", aborted)));
        return new Answer(
            name,
            [.. parts.Where(part => hits[part - 1] is null)],
            [.. hits.SelectMany(some => some ?? []).OrderByDescending(hit => hit.Score).Take(PartIndex.MaxHits)]);
    }
}

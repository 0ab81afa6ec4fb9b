using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Quoll.Client;
using Quoll.Protocol;
using Quoll.Recipes;

namespace Quoll.Samples.SearchCluster;

/// <summary>
/// An index server. Its ephemeral znode holds its assignment. While it builds an index it answers no queries; when the index is ready, it
/// replaces the server that serves the same part, and that server builds the next.
/// </summary>
internal sealed class IndexServer(ZooKeeperClient client, string name, int parts)
{
    private const int MaxHits = 10;

    // Reading a few pages takes no time; this simulates a large collection.
    private static readonly TimeSpan BuildTime = TimeSpan.FromSeconds(2);

    private readonly string _path = $"{Cluster.Indexes}/{name}";
    private readonly Places _places = new(client, parts);
    private PartIndex? _index;

    public static async Task RunAsync(SampleRun run)
    {
        await using var client = await run.ConnectAsync();
        var server = new IndexServer(client, run.Arguments[0], await Cluster.OpenAsync(client, run.Stop));

        // A replaced server continues to answer until it has built another part, because the master may not have seen the change yet.
        await using var web = await Web.StartAsync(app => app.MapGet("/parts/{part}", (int part, string q) =>
            server._index is { } index && index.Part == part ? Results.Ok(index.Search(q, MaxHits)) : Results.NotFound()));
        while (true)
        {
            try
            {
                await server.StepAsync(web.Urls.First(), run.Stop);
            }
            catch (Exception e) when (e is TransactionFailedException { Error: ErrorCode.NoNode } or LockLostException)
            {
                // This server's session, or that of another server, has expired in the meantime. Nothing was changed.
            }
            catch (ZooKeeperException e) when (e.Outcome != RequestOutcome.Refused)
            {
                Console.WriteLine($"{run.Arguments[0]} reads its assignment again: {e.Message}");
            }
        }
    }

    // Reads the server's znode and does one step of the assignment. The next call reads the result.
    private async Task StepAsync(string address, CancellationToken stop)
    {
        var session = await client.GetSessionAsync(stop);
        if (await client.TryGetAsync(_path, stop) is null)
            await client.TryCreateAsync(_path, new IndexEntry(address, IndexState.Building).Write(), CreateMode.Ephemeral, stop);
        var (own, watch) = await client.GetAndWatchAsync(_path, stop);
        using var _ = watch;
        var entry = IndexEntry.Read(own.Data);
        if (own.Stat.EphemeralOwner != session.Id)
        {
            Console.WriteLine($"{name} waits for its previous session to expire");
            await watch.Changed.WaitAsync(stop);
        }
        else if (entry.State == IndexState.Serving)
        {
            Console.WriteLine($"{name} serves part {entry.Part}, process {Environment.ProcessId}");
            await watch.Changed.WaitAsync(stop);
        }
        else if (entry.Part is { } part)
        {
            await Task.Delay(BuildTime, stop);
            _index = PartIndex.Build(part, parts);   // must be set before others see that this server serves the part
            await _places.TakeAsync(_path, entry, _index, stop);
        }
        else
        {
            await _places.ChooseAsync(_path, entry, _index, stop);
        }
    }
}

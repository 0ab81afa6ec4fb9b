using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;

namespace Quoll.Samples.SearchCluster;

/// <summary>
/// The address for users' queries. Sends each query to the current master, and waits for the next master if there is none.
/// </summary>
internal sealed class WebFront(MasterFinder finder)
{
    // Longer than a session timeout: the standby has taken over by then, or there is no master.
    private static readonly TimeSpan SearchTimeout = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);
    private static readonly HttpClient Http = new() { Timeout = TimeSpan.FromSeconds(5) };

    public static async Task RunAsync(SampleRun run)
    {
        await using var client = await run.ConnectAsync();
        var finder = new MasterFinder(client);
        var front = new WebFront(finder);
        await using var web = await Web.StartAsync(
            app =>
            {
                app.MapGet("/search", front.SearchAsync);
                app.MapGet("/master", () => Results.Text(finder.Look().Master ?? "nobody"));
                app.MapPost("/master", front.NameAsync);
            },
            run.Arguments[0]);
        var address = web.Urls.First();
        Console.WriteLine($"the web front end is at {address}: curl '{address}/search?q=session+timeout'");
        await finder.RunAsync(run.Stop);
    }

    private async Task<IResult> SearchAsync(string q, CancellationToken aborted)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(aborted);
        timeout.CancelAfter(SearchTimeout);
        try
        {
            while (true)
            {
                var (master, changed) = finder.Look();
                if (master is not null && await AskAsync(master, q, timeout.Token) is { } answer)
                    return Results.Text(answer, "application/json");
                await Task.WhenAny(changed, Task.Delay(Pause, timeout.Token));
                timeout.Token.ThrowIfCancellationRequested();
            }
        }
        catch (OperationCanceledException) when (!aborted.IsCancellationRequested)
        {
            return Results.Text("No master answered. If ZooKeeper is unreachable, name one: POST its address to /master.", statusCode: 503);
        }
    }

    private static async Task<string?> AskAsync(string master, string q, CancellationToken stop)
    {
        try
        {
            return await Http.GetStringAsync($"{master}/search?q={Uri.EscapeDataString(q)}", stop);
        }
        catch (Exception e) when (e is HttpRequestException or TaskCanceledException && !stop.IsCancellationRequested)
        {
            Console.WriteLine($"no answer from the master at {master}: {e.Message}");
            return null;
        }
    }

    private async Task<IResult> NameAsync(HttpRequest request, CancellationToken aborted)
    {
        using var reader = new StreamReader(request.Body);
        var address = (await reader.ReadToEndAsync(aborted)).Trim();
        if (!Uri.TryCreate(address, UriKind.Absolute, out var uri) || uri.Scheme != Uri.UriSchemeHttp)
            return Results.Text("Expected an address such as http://127.0.0.1:8080.", statusCode: 400);
        return finder.TryName(address)
            ? Results.Text($"The master is {address} until ZooKeeper is reachable again.")
            : Results.Text($"ZooKeeper is reachable, and the elected master is {finder.Look().Master}.", statusCode: 409);
    }
}

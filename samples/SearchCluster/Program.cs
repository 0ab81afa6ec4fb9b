using Quoll.Samples;
using Quoll.Samples.SearchCluster;

// Each part of a collection has two index servers, which rebuild their indexes in turn. A master sends each query to
// all parts and merges the results. A web front end sends queries to the current master.
return await new Sample(
    "Index servers that rebuild in turn, a master with a standby, and a front end.", DemonstrateAsync)
    .WithRole("index", "Run an index server of part 1, 2 or 3.", IndexServer.RunAsync, "name", "part")
    .WithRole("master", "Run a master or a standby.", Master.RunAsync, "name")
    .WithRole("web", "Run a web front end; port 0 selects a free port.", RunFrontEndAsync, "port")
    .RunAsync(args);

static async Task DemonstrateAsync(SampleRun run)
{
    for (var i = 0; i < 2 * PartIndex.Parts; i++)
        Console.WriteLine($"index-{i + 1} is process {run.Start("index", $"index-{i + 1}", $"{(i / 2) + 1}").Pid}");
    foreach (var name in new[] { "mona", "lena" })
        Console.WriteLine($"{name} is process {run.Start("master", name).Pid}");
    run.Start("web", "0");
    Console.WriteLine("Kill the master or an index server (kill -9) while you send queries. Ctrl+C stops all.");
    await Task.Delay(Timeout.Infinite, run.Stop);
}

static async Task RunFrontEndAsync(SampleRun run)
{
    var builder = Web.CreateBuilder(run, port: run.Arguments[0]);

    // The standby takes over within a session timeout, and may then wait for a part.
    builder.Services.AddCaller(eachTry: Master.PartTimeout * 1.5, total: run.SessionTimeout + (Master.PartTimeout * 3));
    await using var app = builder.BuildServer();
    app.MapGet("/search", async (string q, HttpClient http, CancellationToken aborted) =>
        await http.TryGetAsync<Answer>($"http://master/search?q={Uri.EscapeDataString(q)}", aborted) is { } answer
            ? Results.Ok(answer)
            : Results.Text("No master has answered.", statusCode: StatusCodes.Status503ServiceUnavailable));
    await app.StartAsync(run.Stop);
    Console.WriteLine(
        $"the web front end is at {app.Urls.First()}: curl '{app.Urls.First()}/search?q=session+timeout'");
    await app.WaitForShutdownAsync(run.Stop);
}

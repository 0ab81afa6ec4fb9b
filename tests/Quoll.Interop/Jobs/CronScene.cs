using System.Text.Json.Nodes;
using Quoll.Client;
using Quoll.Interop.Clients;
using Quoll.Interop.Servers;
using Quoll.Interop.Shell;

namespace Quoll.Interop.Jobs;

/// <summary>A server, and a yearly job for <c>quoll cron</c>. If its run is owed, a copy starts it at once.</summary>
internal sealed class CronScene(ServerProcess server, ZooKeeperClient client) : IAsyncDisposable
{
    public const string Job = "/jobs/report";
    public const string RecordPath = "/jobs/report/record";

    public const string Owed =
        """{"format":"quoll-job/1","schedule":"@yearly","timeZone":"UTC","next":"2020-01-01T00:00:00Z"}""";

    public static readonly TimeSpan Patience = TimeSpan.FromMinutes(1);

    /// <summary>The command line of a copy, up to its program.</summary>
    public static readonly string[] Yearly =
        ["cron", Job, "--schedule", "@yearly", "--max-delay", "400d", "--timeout", "2m"];

    public static string Due => $"{DateTime.UtcNow.Year}-01-01T00:00:00Z";

    public ServerProcess Server => server;

    public ZooKeeperClient Client => client;

    public QuollShell Shell { get; } = new(server.Address);

    public static async Task<CronScene> StartAsync(params string[] settings)
    {
        var server = await ServerProcess.StartAsync(ServerKind.Quoll, settings);
        return new CronScene(server, new ZooKeeperClient(server.Address));
    }

    public static async Task<CronScene> WithOwedRunAsync()
    {
        var scene = await StartAsync();
        await scene.Client.PutAsync(RecordPath, Owed);
        return scene;
    }

    /// <summary>Waits for a line that contains the text, and returns it.</summary>
    public static Task<string> UntilLoggedAsync(ClientProgram copy, string text) =>
        copy.ExpectAsync(line => line.Contains(text, StringComparison.Ordinal), text);

    /// <summary>Sends SIGTERM, after which the exit code must be 0, and returns all output.</summary>
    public static Task<IReadOnlyList<string>> StopAsync(ClientProgram copy)
    {
        copy.Terminate();
        return copy.FinishAsync();
    }

    public ClientProgram Start(string script, params string[] options) =>
        Shell.Start([.. Yearly, .. options, "--", "sh", "-c", script]);

    public Task UntilRecordAsync() =>
        Deadline.UntilAsync(Patience, "a record", async () => await client.ExistsAsync(RecordPath) is not null);

    /// <summary>Waits until the last run has this outcome, and returns that part of the record.</summary>
    public Task<JsonNode> UntilOutcomeAsync(string outcome) => Deadline.PollAsync(Patience, outcome, async () =>
    {
        var last = JsonNode.Parse((await client.GetAsync(RecordPath)).Data)!["last"];
        return (string?)last?["outcome"] == outcome ? last : null;
    });

    public async Task<string[]> CandidatesAsync() => (await client.TryGetChildrenAsync($"{Job}/leader"))?.Names ?? [];

    public async ValueTask DisposeAsync()
    {
        await client.DisposeAsync();
        await server.DisposeAsync();
    }
}

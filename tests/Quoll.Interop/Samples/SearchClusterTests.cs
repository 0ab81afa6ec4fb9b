using System.Text.Json.Nodes;
using Quoll.Interop.Clients;
using Quoll.Interop.Recipes;
using Quoll.Interop.Servers;

namespace Quoll.Interop.Samples;

public sealed class SearchClusterTests(RecipeServers servers) : IDisposable
{
    private readonly HttpClient _http = new();
    private readonly List<ClientProgram> _programs = [];

    public void Dispose()
    {
        _http.Dispose();
        foreach (var program in _programs)
            program.Dispose();
    }

    [Fact]
    [Trait("server", "Apache")]
    public async Task Answers_are_complete_during_rebuilds_and_crashes_until_a_part_has_no_server()
    {
        var zookeeper = await servers.ServersAsync();
        var (first, second) = (StartMortal(zookeeper, "index", "a", "1"), StartMortal(zookeeper, "index", "b", "1"));
        ClientProgram[] others = [Start(zookeeper, "index", "c", "2"), Start(zookeeper, "index", "d", "3")];
        var mona = StartMortal(zookeeper, "master", "mona");
        await mona.ExpectAsync("mona is the master");
        var lena = Start(zookeeper, "master", "lena");
        var (web, address) = await StartWebAsync(zookeeper);
        var complete = await AssertAnswerAsync(address, "mona");

        var rebuilds = Task.WhenAll(
            first.ExpectAsync("a has rebuilt part 1"), second.ExpectAsync("b has rebuilt part 1"));
        while (!rebuilds.IsCompleted)
            Assert.Equal(complete, $"{(await AskAsync(address))["hits"]}");
        await rebuilds;

        first.Kill();
        mona.Kill();
        Assert.Equal(complete, await AssertAnswerAsync(address, "lena"));
        second.Kill();
        Assert.NotEqual(complete, await AssertAnswerAsync(address, "lena", missing: 1));
        foreach (var program in others.Concat([lena, web]))
            await program.FinishAsync();
    }

    [Fact]
    [Trait("server", "Apache")]
    public async Task Queries_are_answered_while_ZooKeeper_is_unreachable()
    {
        var zookeeper = await servers.ServersAsync();
        await using var wire = new RelaySet();
        var wired = wire.To(zookeeper.Split(',', '/')[0]) + zookeeper[zookeeper.IndexOf('/')..];
        foreach (var part in (string[])["1", "2", "3"])
            Start(zookeeper, "index", $"index-{part}", part);
        Start(wired, "master", "mona");
        var (_, address) = await StartWebAsync(wired);
        var complete = await AssertAnswerAsync(address, "mona");

        wire.Cut();

        Assert.Equal(complete, await AssertAnswerAsync(address, "mona"));
    }

    private ClientProgram Start(string zookeeper, string role, params string[] arguments) =>
        Own(SampleProgram.Start("SearchCluster", zookeeper, role, arguments));

    private ClientProgram StartMortal(string zookeeper, string role, params string[] arguments) =>
        Own(SampleProgram.StartMortal("SearchCluster", zookeeper, role, arguments));

    private ClientProgram Own(ClientProgram program)
    {
        _programs.Add(program);
        return program;
    }

    private async Task<(ClientProgram Web, string Address)> StartWebAsync(string zookeeper)
    {
        var web = Start(zookeeper, "web", "0");
        var line = await web.ExpectAsync(line => line.StartsWith("the web front end is at ", StringComparison.Ordinal));
        return (web, line.Split(' ')[6].TrimEnd(':'));
    }

    // On a busy machine, a new index server needs longer for its first answer than the master waits.
    private async Task<string> AssertAnswerAsync(string address, string master, int missing = 0)
    {
        JsonObject? answer = null;
        await Deadline.UntilAsync(
            TimeSpan.FromMinutes(1), $"an answer with {missing} missing parts",
            async () =>
            {
                answer = await AskAsync(address);
                Assert.Equal(master, (string?)answer["master"]);
                return answer["missing"]!.AsArray().Count == missing;
            },
            () => $"{answer}");
        Assert.NotEmpty(answer!["hits"]!.AsArray());
        return $"{answer["hits"]}";
    }

    private async Task<JsonObject> AskAsync(string address) =>
        (await _http.GetFromJsonAsync<JsonObject>($"{address}/search?q=session+timeout"))!;
}

using Quoll.Interop.Crash;
using Quoll.Interop.Servers;

namespace Quoll.Interop.Faults;

/// <summary>
/// A server has the heap that .NET allows in a container of 128 MB, and clients ask for more. On a crowded machine,
/// these clients would seem stalled.
/// </summary>
[Collection(nameof(Undisturbed))]
public sealed class MemoryTests
{
    private const int SystemError = -1;
    private const int MarshallingError = -5;
    private static readonly Dictionary<string, string> SmallHeap = new() { ["DOTNET_GCHeapHardLimit"] = "6000000" };

    [Theory, EachTransport]
    public async Task A_queue_grows_to_the_limit_and_can_then_be_listed_restarted_and_emptied(Transport transport)
    {
        await using var server = await StartAsync(transport);
        using var writer = await WireClient.OpenAsync(server.Port, timeout: 600_000);
        await writer.CreateAsync("/queue", []);
        var count = await FillAsync(writer, $"/queue/{new string('n', 90)}");
        await server.UntilSaidAsync("the largest subtree is /queue,");
        await server.UntilSaidAsync("changes that would grow the tree beyond its limit");
        Assert.Equal(0, await server.StopAsync());
        await server.StartAsync();

        var lists = await AskAllAsync(server, 30, 8, body => body.String("/queue").Bool(false));
        Assert.All(lists, list => Assert.Equal((0, 4 + (104 * count)), list));

        using var resumed = await WireClient.OpenAsync(server.Port, resumes: writer);
        await resumed.EndSessionAsync();
        using var next = await WireClient.OpenAsync(server.Port);
        Assert.Equal(0, (await next.CreateAsync("/more", new byte[1_000_000])).Error);
    }

    [Theory, EachTransport]
    public async Task Large_answers_take_turns_also_behind_a_client_that_never_reads(Transport transport)
    {
        await using var server = await StartAsync(transport);
        using var deaf = await WireClient.OpenAsync(server.Port, timeout: 600_000, receiveBuffer: 4096);
        await deaf.CreateAsync("/large", new byte[1_000_000]);
        Assert.Equal(MarshallingError, (await deaf.CallAsync(22, MultiRead(200))).Error);
        await deaf.SendAsync(deaf.Frame(22, MultiRead(15)));
        await server.UntilAsync("the answer is under way", () => deaf.Socket.Available > 0);

        var answers = await AskAllAsync(server, 40, 22, MultiRead(3));

        Assert.All(answers, answer => Assert.Equal((0, 3_000_252), answer));
        await server.UntilSaidAsync($"session 0x{deaf.SessionId:x}: the client does not read");
    }

    [Theory, EachTransport]
    public async Task Events_for_many_clients_that_never_read_stay_within_the_budget(Transport transport)
    {
        await using var server = await StartAsync(transport);
        using var witness = await Witness.OpenAsync(server);
        var (watched, deaf) = ("/" + new string('w', 200_000), new List<WireClient>());
        await witness.MakeAsync(watched);
        for (var i = 0; i < 20; i++)
        {
            deaf.Add(await WireClient.OpenAsync(server.Port, timeout: 600_000, receiveBuffer: 4096));
            await deaf[i].CallAsync(106, body => body.String(watched).Int(0));
        }

        // Each client alone would stay below its own limit.
        for (var change = 0; change < 70; change++)
            Assert.Equal(0, (await witness.Session.SetAsync(watched, "", -1)).Error);

        await server.UntilSaidAsync("the client does not read");
        await witness.CheckAsync();
        deaf.ForEach(client => client.Dispose());
    }

    [Fact]
    public async Task An_oversized_tree_takes_creates_and_survives_being_filled_after_each_restart()
    {
        await using var server = await ServerProcess.StartAsync(ServerKind.Quoll, SmallHeap, "treeSizeLimitInKb=45000");
        var created = new int[3];
        for (var start = 0; start < created.Length; start++)
        {
            using var client = await WireClient.OpenAsync(server.Port);
            while ((await client.CreateAsync($"/{start}-{created[start]}", new byte[500_000])).Error == 0)
                created[start]++;
            if (start > 0)
                await server.UntilSaidAsync("the tree is larger than the default limit");
            Assert.Equal(0, await server.StopAsync());
            server.Configure([]);
            await server.StartAsync();
        }

        Assert.InRange(created[1], 35, 45);
        Assert.Equal(0, created[2]);
    }

    [Theory]
    [InlineData(ServerKind.Quoll, SystemError)]
    [InlineData(ServerKind.Apache, 0)]
    [Keys("treeSizeLimitInKb")]
    public async Task Only_Quoll_has_a_limit_for_the_tree(ServerKind kind, int error)
    {
        await using var server = await ServerProcess.StartAsync(kind, "treeSizeLimitInKb=100");
        using var client = await WireClient.OpenAsync(server.Port);

        Assert.Equal(0, (await client.CreateAsync("/first", new byte[60_000])).Error);
        Assert.Equal(error, (await client.CreateAsync("/second", new byte[60_000])).Error);
    }

    private static Task<ServerProcess> StartAsync(Transport transport) => ServerProcess.StartAsync(
        transport.Kind, SmallHeap, transport.Setting, "forceSync=no", "maxSessionTimeout=600000", "snapCount=20000");

    private static Func<JuteBuilder, JuteBuilder> MultiRead(int parts) => body => Enumerable.Range(0, parts)
        .Aggregate(body, (list, _) => list.Int(4).Bool(false).Int(-1).String("/large").Bool(false))
        .Int(-1).Bool(true).Int(-1);

    // Creates sequential ephemerals until the server refuses, and returns their number.
    private static async Task<int> FillAsync(WireClient client, string path)
    {
        var create = client.Frame(1, body => body.String(path).Buffer([]).OpenAcl().Int(3));
        var errors = new List<int>();
        byte[] creates = [.. Enumerable.Repeat(create, 500).SelectMany(bytes => bytes)];
        while (errors.LastOrDefault() == 0)
        {
            await client.SendAsync(creates);
            for (var i = 0; i < 500; i++)
                errors.Add((await client.ReadReplyAsync()).Error);
        }

        Assert.Equal([0, SystemError], errors.Distinct());
        return errors.Count(error => error == 0);
    }

    private static Task<(int Error, int Length)[]> AskAllAsync(
        ServerProcess server, int clients, int type, Func<JuteBuilder, JuteBuilder> body) =>
        Task.WhenAll(Enumerable.Range(0, clients).Select(async _ =>
        {
            using var client = await WireClient.OpenAsync(server.Port, timeout: 600_000);
            var reply = await client.CallAsync(type, body);
            return (reply.Error, reply.Body.Length);
        }));
}

using Quoll.Interop.Servers;
using Quoll.Protocol;

namespace Quoll.Interop.Faults;

/// <summary>
/// A server has the heap that .NET allows in a container of 128 MB, and clients ask for more. On a crowded machine,
/// these clients would seem stalled.
/// </summary>
[Collection(nameof(Undisturbed))]
public sealed class MemoryTests
{
    internal static readonly Dictionary<string, string> SmallHeap = new() { ["DOTNET_GCHeapHardLimit"] = "6000000" };

    [Theory, EachTransport]
    public async Task A_queue_grows_to_the_limit_and_can_then_be_listed_restarted_and_emptied(Transport transport)
    {
        await using var server = await StartAsync(transport);
        using var writer = await RawClient.OpenAsync(server.Port, timeout: 600_000);
        await writer.CreateAsync("/queue", []);
        var count = await FillAsync(writer, $"/queue/{new string('n', 90)}");
        await server.UntilSaidAsync("the largest subtree is /queue,");
        await server.UntilSaidAsync("changes that would grow the tree beyond its limit");
        Assert.Equal(0, await server.StopAsync());
        await server.StartAsync();

        var lists = await AskAllAsync(server, 30, Ask.GetChildren("/queue"));
        Assert.All(lists, list => Assert.Equal((ErrorCode.Ok, 4 + (104 * count)), list));

        using var resumed = await RawClient.OpenAsync(server.Port, resumes: writer);
        await resumed.EndSessionAsync();
        using var next = await RawClient.OpenAsync(server.Port);
        Assert.Equal(ErrorCode.Ok, (await next.CreateAsync("/more", new byte[1_000_000])).Error);
    }

    [Theory, EachTransport]
    public async Task Large_answers_take_turns_also_behind_a_client_that_never_reads(Transport transport)
    {
        await using var server = await StartAsync(transport);
        using var deaf = await RawClient.OpenAsync(server.Port, timeout: 600_000, receiveBuffer: 4096);
        await deaf.CreateAsync("/large", new byte[1_000_000]);
        Assert.Equal(ErrorCode.MarshallingError, (await deaf.CallAsync(MultiRead(200))).Error);
        await deaf.SendAsync(MultiRead(15));
        await server.UntilAsync("the answer is under way", () => deaf.Socket.Available > 0);

        var answers = await AskAllAsync(server, 40, MultiRead(3));

        Assert.All(answers, answer => Assert.Equal((ErrorCode.Ok, 3_000_252), answer));
        await server.UntilSaidAsync($"session 0x{deaf.SessionId:x}: the client does not read");
    }

    [Theory, EachTransport]
    public async Task Events_for_many_clients_that_never_read_stay_within_the_budget(Transport transport)
    {
        await using var server = await StartAsync(transport);
        using var witness = await Witness.OpenAsync(server);
        var (watched, deaf) = ("/" + new string('w', 200_000), new List<RawClient>());
        for (var i = 0; i < 20; i++)
        {
            await witness.MakeAsync(watched + i);
            deaf.Add(await RawClient.OpenAsync(server.Port, timeout: 600_000, receiveBuffer: 4096));
            await deaf[i].CallAsync(Ask.AddWatch(watched + i, 0));
        }

        // The clients share no event, and each alone would fit into the budget.
        for (var change = 0; change < 600; change++)
            Assert.Equal(ErrorCode.Ok, (await witness.Session.SetAsync(watched + (change % 20), "", -1)).Error);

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
            using var client = await RawClient.OpenAsync(server.Port);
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
    [InlineData(ServerKind.Quoll, ErrorCode.SystemError)]
    [InlineData(ServerKind.Apache, ErrorCode.Ok, Traits = ["server", "Apache"])]
    [Keys("treeSizeLimitInKb")]
    public async Task Only_Quoll_has_a_limit_for_the_tree(ServerKind kind, ErrorCode error)
    {
        await using var server = await ServerProcess.StartAsync(kind, "treeSizeLimitInKb=100");
        using var client = await RawClient.OpenAsync(server.Port);

        Assert.Equal(ErrorCode.Ok, (await client.CreateAsync("/first", new byte[60_000])).Error);
        Assert.Equal(error, (await client.CreateAsync("/second", new byte[60_000])).Error);
    }

    [Theory]
    [InlineData(ServerKind.Quoll, false)]
    [InlineData(ServerKind.Quoll, true)]
    [InlineData(ServerKind.Apache, true, Traits = ["server", "Apache"])]
    public async Task Only_Quoll_closes_stalled_readers_whose_copies_block_a_large_read(ServerKind kind, bool copies)
    {
        const int Readers = 24;
        await using var server = await ServerProcess.StartAsync(kind, SmallHeap, "maxSessionTimeout=600000");
        using var healthy = await RawClient.OpenAsync(server.Port, timeout: 600_000);
        for (var i = 0; i <= Readers; i++)
            await healthy.DoAsync(Ask.Create($"/{i}", new byte[1_000_000]));
        var stalled = new List<RawClient>();
        for (var i = 0; i < Readers; i++)
        {
            stalled.Add(await RawClient.OpenAsync(server.Port, timeout: 600_000, receiveBuffer: 8192));
            await stalled[i].SendAsync(copies ? Ask.MultiRead(Ask.GetData($"/{i}")) : Ask.GetData($"/{i}"));
        }

        await healthy.DoAsync(Ask.GetData($"/{Readers}"));

        var replies = await Task.WhenAll(stalled.Select(reader => reader.ReadFrameAsync()));
        stalled.ForEach(reader => reader.Dispose());
        Assert.Equal(kind == ServerKind.Quoll && copies, replies.Any(reply => reply is null));
    }

    [Fact]
    public async Task A_large_report_is_sent_whole_and_one_that_does_not_fit_is_refused()
    {
        await using var server = await ServerProcess.StartAsync(
            ServerKind.Quoll, SmallHeap, "4lw.commands.whitelist=*");
        using var client = await RawClient.OpenAsync(server.Port);
        var path = "/" + new string('w', 200_000);
        await client.CallAsync(Ask.Exists(path, watch: true));
        Assert.Equal($"0x{client.SessionId:x}\n\t{path}\n\n", await server.AskAsync("wchc"));

        for (var watch = 0; watch < 100; watch++)
            await client.CallAsync(Ask.Exists($"{path}{watch}", watch: true));

        Assert.Equal(101, (await server.AskAsync("wchp")).Count(letter => letter == '/'));

        for (var watch = 100; watch < 160; watch++)
            await client.CallAsync(Ask.Exists($"{path}{watch}", watch: true));

        Assert.Contains("too little free memory", await server.AskAsync("wchc"), StringComparison.Ordinal);
        Assert.Contains($"{client.SessionId:x}", await server.AskAsync("cons"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Hundreds_of_slow_readers_keep_their_connections_beside_a_full_tree()
    {
        const int Reads = 30;
        await using var server = await ServerProcess.StartAsync(
            ServerKind.Quoll, SmallHeap, "maxClientCnxns=0", "maxSessionTimeout=600000");
        using var healthy = await RawClient.OpenAsync(server.Port, timeout: 600_000);
        await healthy.CreateAsync("/value", new byte[15_000]);
        await FillAsync(healthy, "/" + new string('n', 2_000));
        var readers = new List<RawClient>();
        while (readers.Count < 900)
        {
            readers.Add(await RawClient.OpenAsync(server.Port, timeout: 600_000, receiveBuffer: 8192));
            await readers[^1].SendAsync([.. Enumerable.Repeat(Ask.GetData("/value"), Reads)]);
        }

        await healthy.DoAsync(Ask.GetData("/value"));
        await Task.WhenAll(readers.Select(async reader =>
        {
            using var closing = reader;
            for (var i = 0; i < Reads; i++)
                Assert.Equal(ErrorCode.Ok, (await reader.ReadReplyAsync()).Error);
        }));
    }

    [Theory, EachTransport]
    public async Task Idle_sessions_may_exceed_their_share_but_their_unfinished_requests_may_not(Transport transport)
    {
        await using var server = await StartAsync(transport);
        using var witness = await RawClient.OpenAsync(server.Port, timeout: 600_000);
        var crowd = new List<RawClient>();
        foreach (var some in Enumerable.Range(0, 10_000).Chunk(200))
            crowd.AddRange(await Task.WhenAll(some.Select(_ => RawClient.OpenAsync(server.Port, timeout: 600_000))));
        await server.UntilSaidAsync("only while most of them are idle");

        foreach (var client in crowd)
            await client.SendAsync(client.Frame(Ask.SetData("/", new byte[2000])).AsMemory(0, 1900));

        await server.UntilSaidAsync("the memory for connections is used up");
        await witness.DoAsync(Ask.Create("/served"));
        crowd.ForEach(client => client.Socket.Close(timeout: 0));
    }

    private static Task<ServerProcess> StartAsync(Transport transport) => ServerProcess.StartAsync(
        transport.Kind, SmallHeap, transport.Setting, "forceSync=no", "maxSessionTimeout=600000", "snapCount=20000");

    private static Ask MultiRead(int parts) => Ask.MultiRead([.. Enumerable.Repeat(Ask.GetData("/large"), parts)]);

    // Creates sequential ephemerals until the server refuses, and returns their number.
    private static async Task<int> FillAsync(RawClient client, string path)
    {
        var create = client.Frame(Ask.Create(path, [], CreateMode.EphemeralSequential));
        var errors = new List<ErrorCode>();
        byte[] creates = [.. Enumerable.Repeat(create, 500).SelectMany(bytes => bytes)];
        while (errors.LastOrDefault() == 0)
        {
            await client.SendAsync(creates);
            for (var i = 0; i < 500; i++)
                errors.Add((await client.ReadReplyAsync()).Error);
        }

        Assert.Equal([ErrorCode.Ok, ErrorCode.SystemError], errors.Distinct());
        return errors.Count(error => error == 0);
    }

    private static Task<(ErrorCode Error, int Length)[]> AskAllAsync(ServerProcess server, int clients, Ask ask) =>
        Task.WhenAll(Enumerable.Range(0, clients).Select(async _ =>
        {
            using var client = await RawClient.OpenAsync(server.Port, timeout: 600_000);
            var reply = await client.CallAsync(ask);
            return (reply.Error, reply.Body.Length);
        }));
}

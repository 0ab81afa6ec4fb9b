using Quoll.Interop.Servers;
using Quoll.Interop.Shell;
using Quoll.Protocol;

namespace Quoll.Interop.Members;

/// <summary>The servers in a configuration file. Without any, the server is standalone.</summary>
internal sealed record ServerList(params int[] Voters)
{
    public int[] Observers { get; init; } = [];

    public string Host { get; init; } = "127.0.0.1";

    /// <summary>A single server is an ensemble of one.</summary>
    public bool IsEnsemble { get; init; }

    /// <summary>The file has <c>reconfigEnabled=true</c>.</summary>
    public bool MayChange { get; init; }

    /// <summary>The file has <c>runAlone=true</c>, if it lists at most one voter.</summary>
    public bool MayRunAlone { get; init; } = true;

    public int[] All => [.. Voters, .. Observers];

    public static ServerList Of(int count) => new([.. Enumerable.Range(1, count)]);
}

/// <summary>
/// Servers that an operator starts, stops and configures one by one. Each has its own ensemble configuration.
/// </summary>
internal sealed class Site(ServerKind kind = ServerKind.Quoll) : ServerGroup
{
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(60);

    /// <summary>The numbers of the servers that are Apache's in any case.</summary>
    public int[] Apaches { get; init; } = [];

    public override ServerProcess this[int number] => MachineOf(number).Server;

    public string LineOf(ServerList list, int number) => (MachineOf(number).Entry with
    {
        Host = list.Host,
        Votes = list.Voters.Contains(number),
        Clients = list.MayChange ? this[number].Address : null,
    }).ToString();

    /// <summary>From now on, the lines of these servers have other ports.</summary>
    public void ChangePorts(params int[] numbers)
    {
        foreach (var number in numbers)
            Machines[number] = new Machine(this[number], ServerLine.WithFreePorts(number, this[number]));
    }

    /// <summary>Starts these servers with the list, and does not wait.</summary>
    public void Begin(ServerList list, params int[] numbers)
    {
        foreach (var number in numbers)
        {
            this[number].Configure(
            [
                "tickTime=400", "initLimit=10", "syncLimit=10", Timeouts.LongSessions, "preAllocSize=64",
                $"standaloneEnabled={(list.IsEnsemble ? "false" : "true")}", $"reconfigEnabled={(list.MayChange ? "true" : "false")}",
                $"runAlone={(list is { MayRunAlone: true, Voters.Length: <= 1 } ? "true" : "false")}",
                .. list.All.Select(each => LineOf(list, each)),
            ]);
            this[number].Begin();
        }
    }

    /// <summary>Starts these servers with the list, and waits until they serve.</summary>
    public Task StartAsync(ServerList list, params int[] numbers)
    {
        Begin(list, numbers);
        return UntilServingAsync(numbers);
    }

    /// <summary>Restarts these servers with the list. Each must serve before the next one stops.</summary>
    public async Task RollAsync(ServerList list, params int[] numbers)
    {
        foreach (var number in numbers)
        {
            await StopAsync(number);
            await StartAsync(list, number);
        }
    }

    public Task StopAsync(params int[] numbers) => Task.WhenAll(numbers.Select(number => this[number].StopAsync()).ToList());

    public void Kill(params int[] numbers) => Array.ForEach(numbers, number => this[number].Kill());

    /// <summary>Lets an empty server vote although a voter is absent.</summary>
    public void MarkAsNew(int number) => File.WriteAllText(Path.Combine(this[number].DataDirectory, "initialize"), "");

    /// <summary>Stops a server for good. The next one with its number has another disk and other ports.</summary>
    public void Discard(int number)
    {
        this[number].Kill();
        Machines.Remove(number);
    }

    /// <summary>Asks only for the modes, because a server that runs alone takes a handshake for a client.</summary>
    public override Task UntilServingAsync(params int[] numbers) => Deadline.UntilAsync(
        WaitTimeout, $"servers {string.Join(", ", numbers)} serve",
        async () => !(await Task.WhenAll(numbers.Select(ModeAsync).ToList())).Contains(""));

    /// <summary>These servers, with their one leader at the end.</summary>
    public Task<int[]> LeaderLastAsync(params int[] numbers) => Deadline.PollAsync<int[]>(WaitTimeout, "one leader", async () =>
    {
        var modes = numbers.Zip(await Task.WhenAll(numbers.Select(ModeAsync).ToList())).ToList();
        var leaders = modes.FindAll(each => each.Second == "leader").ConvertAll(each => each.First);
        return leaders.Count == 1 ? [.. numbers.Except(leaders), .. leaders] : null;
    });

    public Task WriteAsync(int number, string name) => InSessionAsync(number, async session =>
    {
        var reply = await session.CreateAsync($"/{name}", "");
        RawSession.ThrowIfGone(reply);
        Assert.True(reply.Error is 0 or ErrorCode.NodeExists, $"error {reply.Error}");
        return reply;
    });

    /// <summary>The children of the root that clients have created.</summary>
    public Task<string[]> NamesAsync(int number) => InSessionAsync(number, async session =>
    {
        RawSession.ThrowIfGone(await session.SyncAsync());
        return (await session.ChildrenAsync("/")).Except(["zookeeper"]).Order(StringComparer.Ordinal).ToArray();
    });

    /// <summary>Checks that these servers serve, and have exactly these names, which are in alphabetical order.</summary>
    public async Task AssertNamesAsync(string names, params int[] numbers)
    {
        foreach (var number in numbers)
            Assert.Equal($"{number}: {names}", $"{number}: {string.Join(' ', await NamesAsync(number))}");
    }

    /// <summary>Waits until the server stays out, and returns the words of the command that its log names.</summary>
    public async Task<string[]> UntilConflictAsync(int number)
    {
        const string Before = "run there: quoll ";
        await this[number].UntilSaidAsync(Before);
        Assert.Equal("", await ModeAsync(number));
        var line = this[number].Output.Split('\n').Last(each => each.Contains(Before, StringComparison.Ordinal));
        return line[(line.IndexOf(Before, StringComparison.Ordinal) + Before.Length)..].Split(' ');
    }

    /// <summary>Runs <c>quoll</c> with these words, which must succeed.</summary>
    public Task<string[]> QuollAsync(string[] words) => new QuollShell(this[1].Address).DoAsync(words);

    public Task RejoinAsync(int number, int from, params string[] options) =>
        QuollAsync(["rejoin", this[number].ConfigFile, "--from", $"{from}", "--yes", .. options]);

    /// <summary>The names that a standalone server finds in the one folder that this server has set aside.</summary>
    public async Task<string> NamesAsideAsync(int number)
    {
        var folder = Assert.Single(Directory.GetDirectories(this[number].VersionDirectory, "aside.*"));
        Assert.Contains(folder, this[number].Output, StringComparison.Ordinal);
        await using var reader = new Site();
        reader[1].Configure([$"dataDir={folder}"]);
        await reader[1].StartAsync();
        return string.Join(' ', await reader.NamesAsync(1));
    }

    /// <summary>Replaces the data of a stopped server by a copy of another's.</summary>
    public void CopyData(ServerProcess from, int to) => this[to].CopyData(from);

    /// <summary>Runs a test on a new site.</summary>
    public static async Task RunAsync(ServerKind kind, Func<Site, Task> test)
    {
        await using var site = new Site(kind);
        await site.ExplainAsync(() => test(site));
    }

    public static Task RunAsync(Func<Site, Task> test) => RunAsync(ServerKind.Quoll, test);

    private Task<string> ModeAsync(int number) => this[number].ModeAsync();

    private Machine MachineOf(int number) => Machines.GetValueOrDefault(number)
        ?? Add(number, ServerProcess.Create(Apaches.Contains(number) ? ServerKind.Apache : kind));

    // A server closes its connections at each election.
    private Task<T> InSessionAsync<T>(int number, Func<RawSession, Task<T>> work)
        where T : class => Deadline.RetryAsync(WaitTimeout, $"server {number} answers", async () =>
        {
            using var session = await RawSession.OpenAsync(this[number].EndPoint, Scribes.WaitTimeout);
            var result = await work(session);
            RawSession.ThrowIfGone(await session.CloseAsync());
            return result;
        });
}

using Quoll.Protocol;

namespace Quoll.TestKit;

/// <summary>The size of the loads.</summary>
/// <param name="Memory">The bytes that each server may use.</param>
/// <param name="Clients">The number of clients that counts as many.</param>
/// <param name="MaxValue">The length of the longest value.</param>
internal sealed record LoadScale(long Memory, int Clients, int MaxValue);

/// <summary>
/// The loads that a seed draws for three servers, real or simulated. Their persistent znodes stay well below the limit
/// of the tree, so a server has no reason to refuse anything once the sessions have ended.
/// </summary>
internal sealed class LoadPlan
{
    public const int Servers = 3;

    private const int ZnodeOverhead = 150;
    private const int DriftPasses = 30;
    private const int RecursiveWatch = 1;
    private const string Registry = "/registry";

    /// <summary>An answer of this length waits for room in the budget, and is too short to be shared.</summary>
    private const int CachedValue = 30_000;

    private static readonly LoadKind[] ReaderLoads =
        [LoadKind.BusyLink, LoadKind.PausedReaders, LoadKind.ReadsBehindWrite, LoadKind.BurstBesideReaders];

    private readonly Random _random;
    private readonly LoadScale _scale;
    private readonly string _description;
    private LoadKind _adding;

    /// <param name="seed">The source of all randomness.</param>
    /// <param name="scale">The size of the loads.</param>
    /// <param name="kinds">The loads to combine, usually from <see cref="Draw"/>.</param>
    public LoadPlan(int seed, LoadScale scale, IEnumerable<LoadKind> kinds)
    {
        (_random, _scale, Kinds) = (new Random(seed), scale, [.. kinds.Distinct().Order()]);
        _description = string.Join(' ', Kinds.Select(kind => Add(kind) is { } how ? $"{kind}({how})" : $"{kind}"));
    }

    public static Ask WatchRegistry { get; } = Ask.AddWatch(Registry, RecursiveWatch);

    public IReadOnlyList<LoadKind> Kinds { get; }

    /// <summary>The requests that must succeed before the clients connect.</summary>
    public List<Ask> Setup { get; } = [];

    public List<ClientScript> Clients { get; } = [];

    /// <summary>The indexes of the servers whose fsyncs are slow while the clients work.</summary>
    public int[] SlowDisks { get; private set; } = [];

    public int SyncMilliseconds { get; private set; }

    /// <summary>The bytes per second between servers while the clients work; null for no limit.</summary>
    public int? LinkRate { get; private set; }

    public int LinkMilliseconds { get; private set; }

    /// <summary>The index of the server at which a watcher of the registry stops; null if none does.</summary>
    public int? StoppedAt { get; private set; }

    /// <summary>The bytes that a client reads to load its cache.</summary>
    private int CacheSize => _scale.Clients * 3_000;

    /// <summary>Draws one to four loads of clients, and each of the other conditions in one run of three.</summary>
    public static LoadKind[] Draw(int seed)
    {
        var (random, all) = (new Random(seed * 7_919), Enum.GetValues<LoadKind>()[..(int)LoadKind.BusyLink]);
        var loads = Array.FindAll(all, kind => kind < LoadKind.SlowDisks);
        random.Shuffle(loads);
        return [.. loads.Take(random.Next(1, 5)), .. all.Except(loads).Where(_ => random.Next(3) == 0)];
    }

    /// <summary>Draws one more load in every second run, in which clients load their caches.</summary>
    public static LoadKind[] DrawReaders(int seed) =>
        seed % 2 == 0 ? [ReaderLoads[Math.Abs(seed / 2 % ReaderLoads.Length)]] : [];

    /// <summary>Draws a client that stops in every third run.</summary>
    public static LoadKind[] DrawStopped(int seed) => seed % 3 == 0 ? [LoadKind.StoppedWatcher] : [];

    /// <summary>Returns a fault for each group of clients that should have kept their connections.</summary>
    /// <param name="closed">The clients that were admitted and then closed by a server that went on serving.</param>
    public static IEnumerable<string> JudgeClosed(IEnumerable<ClientScript> closed) =>
        from client in closed
        where !client.MayBeClosed
        let conduct = client.PausesAfter is null ? "kept reading" : "paused only briefly"
        group client by (client.Server, client.Load, Conduct: conduct) into same
        select $"server {same.Key.Server + 1} closed {same.Count()} clients of {same.Key.Load} that {same.Key.Conduct}";

    public override string ToString() => _description;

    private static IEnumerable<Ask> Times(int count, Func<int, Ask> ask) => Enumerable.Range(0, count).Select(ask);

    // Each of these methods returns the figures that it has drawn.
    private string? Add(LoadKind kind) => (_adding = kind) switch
    {
        LoadKind.Drift => AddDrift(),
        LoadKind.FullTree => AddFullTree(),
        LoadKind.FanOut => AddFanOut(),
        LoadKind.Ephemerals => AddEphemerals(),
        LoadKind.Watches => AddWatches(),
        LoadKind.Burst => AddWriters("/burst", isSlow: false),
        LoadKind.SlowReaders => AddSlowReaders(),
        LoadKind.SlowWriters => AddWriters("/trickle", isSlow: true),
        LoadKind.Connections => AddConnections(),
        LoadKind.SlowDisks => AddSlowDisks(),
        LoadKind.SlowLinks => AddSlowLinks(),
        LoadKind.BusyLink => AddBusyLink(),
        LoadKind.PausedReaders => AddPausedReaders(),
        LoadKind.ReadsBehindWrite => AddReadsBehindWrite(),
        LoadKind.BurstBesideReaders => AddBurstBesideReaders(),
        LoadKind.StoppedWatcher => AddStoppedWatcher(),
        _ => null,
    };

    private string AddDrift()
    {
        var (first, step) = AnyOf((64, 64), (2_000, -16), (2_000, -64), (1_000, 16), (8_000, -256), (4_000, 512));
        var longest = Math.Max(first, first + (DriftPasses * step)) + ZnodeOverhead;
        var (count, spacing) = ((int)(_scale.Memory / 12 / longest), AnyOf(50, 100));
        Setup.Add(Ask.Create("/drift"));
        Setup.AddRange(InMultis(Times(count, i => Ask.Create($"/drift/{i}")), ZnodeOverhead));
        var writes =
            from pass in Enumerable.Range(0, DriftPasses)
            let value = new byte[first + (pass * step)]
            from i in Enumerable.Range(0, count)
            where i % spacing >= pass
            select Ask.SetData($"/drift/{i}", value);
        AddClients(1, (client, _) => client with { Work = InMultis(writes, longest), Window = 16 });
        return $"{count} x {first} B, step {step}";
    }

    private string AddFullTree()
    {
        var size = Math.Max(_scale.MaxValue / AnyOf(2, 10, 100), 2_000);
        var create = Ask.Create("/full-", new byte[size], CreateMode.EphemeralSequential);
        var creates = Enumerable.Repeat(create, (int)(_scale.Memory * 3 / 8 / size));
        AddClients(1, (client, _) => client with { Preparation = creates, Window = 16, Timeout = 10_000 });
        return $"{size} B";
    }

    private string AddFanOut()
    {
        var (subtrees, perMulti, changes) = (AnyOf(1, 2, 7), AnyOf(1, 20), _scale.Clients * AnyOf(5, 20));
        var watchers = AddWatchers("/fan", subtrees);
        var multis = Times(changes, i => Ask.SetData($"/fan{i % subtrees}", "x")).Chunk(perMulti).Select(Ask.Multi);
        AddClients(1, (client, _) => client with { Work = multis, Window = 1_000 });
        return $"{changes} changes by {perMulti}, {watchers}";
    }

    private string AddEphemerals()
    {
        var (subtrees, owners) = (AnyOf(1, 2, 7), AnyOf(1, 1, 10));
        var each = _scale.Clients * 5 / owners;
        AddClients(owners, (client, owner) => client with
        {
            Preparation = InMultis(
                Times(each, i => Ask.Create($"/owned{i % subtrees}/{owner}-{i}", "", CreateMode.Ephemeral)),
                ZnodeOverhead),
            Work = [Ask.Close],
            MayBeClosed = true,
        });
        return $"{owners} x {each}, {AddWatchers("/owned", subtrees)}";
    }

    private string AddWatchers(string prefix, int subtrees)
    {
        var count = _scale.Clients / AnyOf(1, 2);
        var slow = AnyOf(0, 0, count / 10);
        Setup.AddRange(Times(subtrees, i => Ask.Create($"{prefix}{i}")));
        AddClients(count, (client, i) => client with
        {
            Preparation = [Ask.AddWatch($"{prefix}{i % subtrees}", RecursiveWatch)],
            ReadRate = i < slow ? 2 : 0,
            MayBeClosed = i < slow,
        });
        return $"{count} watchers of {subtrees} subtrees, {slow} slow";
    }

    private string AddWatches()
    {
        const int Watchers = 10, PerRequest = 20;
        var name = new string('w', AnyOf(100, 1_000));
        var each = (int)(_scale.Memory / AnyOf(2, 16) / Watchers / (name.Length + ZnodeOverhead));
        AddClients(Watchers, (client, watcher) => client with
        {
            Preparation = Enumerable.Range(0, each).Select(i => $"/{watcher}-{i}{name}").Chunk(PerRequest)
                .Select(paths => Ask.SetWatches(0, [], paths, [])),
            MayBeClosed = true,
        });
        return $"{Watchers} x {each} paths of {name.Length} B";
    }

    private string AddWriters(string path, bool isSlow)
    {
        var (count, size) = (_scale.Clients / AnyOf(2, 5), AnyLargeSize());
        var (write, rate) = (Ask.SetData(path, new byte[size]), isSlow ? AnySlowRate() : 0);
        Setup.Add(Ask.Create(path));
        AddClients(count, (client, _) => client with { Work = [write], WriteRate = rate });
        return isSlow ? $"{count} x {size} B at {rate} KB/s" : $"{count} x {size} B";
    }

    private string AddSlowReaders()
    {
        var (count, size, rate) = (_scale.Clients / AnyOf(2, 5, 10), AnyLargeSize(), AnySlowRate());
        var reads = Enumerable.Repeat(Ask.GetData("/large"), 50);
        Setup.Add(Ask.Create("/large", new byte[size]));
        AddClients(count, (client, _) => client with { Work = reads, Window = 50, ReadRate = rate });
        return $"{count} x {size} B at {rate} KB/s";
    }

    private string AddConnections()
    {
        var (count, size) = (_scale.Clients * AnyOf(2, 5), _scale.MaxValue / AnyOf(10, 100));
        Setup.Add(Ask.Create("/shared", new byte[size]));
        AddClients(count, (client, _) => client with { Work = [Ask.GetData("/shared", watch: true)] });
        return $"{count} x {size} B";
    }

    private string AddSlowDisks()
    {
        (SlowDisks, SyncMilliseconds) = (AnyOf<int[]>([0], [1], [2], [0, 1, 2]), AnyOf(50, 300, 1_000));
        return $"{SyncMilliseconds} ms on {string.Join('+', SlowDisks.Select(index => index + 1))}";
    }

    private string AddSlowLinks()
    {
        (LinkRate, LinkMilliseconds) = ((int)(_scale.Memory / AnyOf(16, 32)), AnyOf(0, 10, 50));
        return $"{LinkRate / 1_000} KB/s, {LinkMilliseconds} ms";
    }

    private string AddBusyLink()
    {
        var (count, rate) = (AnyOf(100, 150), CacheSize / AnyOf(120, 240));
        var reader = NewCache(CachedValue) with { ReadRate = rate / 20, Link = new SharedLink(rate, _random.Next()) };
        Clients.AddRange(Enumerable.Repeat(reader, count));
        return $"{count} share {rate} KB/s";
    }

    // The clients that pause hold too little of the budget to stop the others.
    private string AddPausedReaders()
    {
        var (count, paused, reader) = (AnyOf(100, 150), AnyOf(2, 5), NewCache(CachedValue));
        Clients.AddRange(Enumerable.Repeat(reader with { PausesAfter = CacheSize / AnyOf(4, 6) }, paused));
        Clients.AddRange(Enumerable.Repeat(reader, count - paused));
        return $"{paused} of {count}";
    }

    // The answers are so short that they never wait for room in the budget.
    private string AddReadsBehindWrite()
    {
        var (count, size) = (AnyOf(100, 150), _scale.Clients * AnyOf(10, 14));
        var reader = NewCache(size);
        Setup.Add(Ask.Create("/member"));
        Clients.AddRange(Enumerable.Repeat(reader with { Work = [Ask.SetData("/member", ""), .. reader.Work] }, count));
        return $"{count} read values of {size} B, {DelayWrites()}";
    }

    // A full tree accepts the writes, because they keep the value's length.
    private string AddBurstBesideReaders()
    {
        var (count, value, reader) = (AnyOf(40, 80), new byte[_scale.MaxValue / AnyOf(1, 2)], NewCache(CachedValue));
        var writer = NewClient(reader.Server) with { Work = [Ask.SetData("/overwritten", value)], Delay = 2_000 };
        Setup.Add(Ask.Create("/overwritten", value));
        Clients.AddRange(Enumerable.Repeat(reader, count));
        for (var i = 0; i < count; i++)
            Clients.Add(writer with { Server = i % Servers });
        if (!Kinds.Contains(LoadKind.FullTree))
            AddFullTree();
        return $"{count} read, {count} write {value.Length} B, {DelayWrites()}";
    }

    private string AddStoppedWatcher()
    {
        const int Seconds = 14;
        var (count, client) = (_scale.Clients / 10 * AnyOf(1, 6, 10), NewClient(_random.Next(Servers)));
        var entries = Enumerable.Range(0, AnyOf(25, 50)).Select(i => $"{Registry}/instance-{i:D40}").ToList();
        var change = Ask.Multi([.. entries.Select(path => Ask.SetData(path, ""))]);
        Setup.Add(Ask.Multi([.. entries.Prepend(Registry).Select(path => Ask.Create(path))]));
        Clients.AddRange(Enumerable.Repeat(client with { Preparation = [WatchRegistry] }, count));
        for (var second = 0; second < Seconds; second++)
            Clients.Add(client with { Work = [change], Delay = second * 1_000 });
        StoppedAt = client.Server;
        return $"{count} watchers on {StoppedAt + 1}, {entries.Count} changes a second";
    }

    // Returns a client that requests all of its cache at once, and takes ten seconds to read it.
    // The paths are short, so that even a simulated server has room for many requests.
    private ClientScript NewCache(int size)
    {
        var (prefix, znodes) = ($"/{(int)_adding}-", (int)(Math.Min(CacheSize, _scale.Memory / 100) / size));
        Setup.AddRange(InMultis(Times(znodes, i => Ask.Create($"{prefix}{i}", new byte[size])), size + ZnodeOverhead));
        return NewClient(_random.Next(Servers)) with
        {
            Work = Times(CacheSize / size, i => Ask.GetData($"{prefix}{i % znodes}")),
            Window = int.MaxValue,
            ReadRate = CacheSize / 10_000,
        };
    }

    private ClientScript NewClient(int server) => new(server) { Load = _adding };

    private string DelayWrites()
    {
        if (SlowDisks is [])
            (SlowDisks, SyncMilliseconds) = ([0, 1, 2], AnyOf(300, 1_000));
        return $"fsyncs of {SyncMilliseconds} ms";
    }

    // The clients of a load usually crowd one server, because that server then needs the most memory.
    private void AddClients(int count, Func<ClientScript, int, ClientScript> script)
    {
        var (first, spread) = (_random.Next(Servers), AnyOf(1, 1, Servers));
        for (var i = 0; i < count; i++)
            Clients.Add(script(NewClient((first + (i % spread)) % Servers), i));
    }

    private IEnumerable<Ask> InMultis(IEnumerable<Ask> asks, int longest) =>
        asks.Chunk(Math.Clamp(_scale.MaxValue / longest, 1, 32)).Select(Ask.Multi);

    private int AnyLargeSize() => _scale.MaxValue / 100 * AnyOf(7, 27, 60, 100);

    private int AnySlowRate() => _scale.MaxValue / AnyOf(5_000, 25_000);

    private T AnyOf<T>(params T[] values) => values[_random.Next(values.Length)];
}

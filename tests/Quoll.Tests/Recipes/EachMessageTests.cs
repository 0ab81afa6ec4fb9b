using Quoll.Client;
using Quoll.Protocol;
using Quoll.Recipes;
using Quoll.Testing;
using Quoll.Tests.Testing;

namespace Quoll.Tests.Recipes;

/// <summary>
/// Runs each recipe, and the client alone, with the connection broken at each message, and with the call cancelled after each.
/// Both sweeps run on each <see cref="Line"/>.
/// </summary>
[Trait(Tier.Trait, Tier.Features)]
public sealed class EachMessageTests
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    private static readonly Dictionary<string, Func<ZooKeeperClient, CancellationToken, Task>> All = new()
    {
        ["lock"] = async (client, stop) => await (await new DistributedLock(client, "/a/lock").AcquireAsync(stop)).DisposeAsync(),
        ["lock in time"] = async (client, stop) =>
        {
            await using var held = await new DistributedLock(client, "/a/lock").TryAcquireAsync(Timeout, stop);
            Assert.NotNull(held);
        },
        ["readers and writers"] = async (client, stop) =>
        {
            var files = new ReadWriteLock(client, "/a/files");
            await (await files.AcquireReadAsync(stop)).DisposeAsync();
            await (await files.AcquireWriteAsync(stop)).DisposeAsync();
        },
        ["several locks"] = async (client, stop) => await (await new MultiLock(client, ["/a/1", "/a/2"]).AcquireAsync(stop)).DisposeAsync(),
        ["semaphore"] = async (client, stop) =>
            await (await new DistributedSemaphore(client, "/a/slots", 1).AcquireAsync(stop)).DisposeAsync(),
        ["leader"] = async (client, stop) => await (await new LeaderElection(client, "/a/leader").CampaignAsync(stop)).DisposeAsync(),
        ["latch"] = async (client, stop) =>
        {
            await using var latch = new LeaderLatch(client, "/a/leader");
            await latch.WaitAsync(stop);
        },
        ["barrier"] = async (client, stop) =>
        {
            var barrier = new DistributedBarrier(client, "/a/closed");
            await barrier.SetAsync(stop);
            await barrier.RemoveAsync(stop);
            await barrier.WaitAsync(stop);
        },
        ["double barrier"] = async (client, stop) =>
        {
            await using var ticket = await new DoubleBarrier(client, "/a/round", 1).EnterAsync(stop);
            await ticket.LeaveAsync(stop);
        },
        ["gathering"] = async (client, stop) =>
            await (await new GatheringQueue(client, "/a/trip", 1).JoinAsync(default, stop)).DisposeAsync(),
        ["counter"] = async (client, stop) =>
        {
            var counter = new DistributedCounter(client, "/a/count");
            var sum = await counter.AddAsync(1, stop);
            Assert.Equal(sum, await counter.GetAsync(stop));
        },
        ["queue"] = async (client, stop) =>
        {
            var queue = new WorkQueue(client, "/a/queue");
            await queue.EnqueueAsync("mail"u8.ToArray(), null, stop);
            await using var item = await queue.TakeAsync(stop);
            Assert.Equal("mail"u8.ToArray(), item.Data.ToArray());
            Assert.True(await item.CompleteAsync(stop));
        },
        ["registration"] = async (client, stop) =>
        {
            await using var member = await new GroupMembership(client, "/a/group").JoinAsync("me", "1"u8.ToArray(), stop);
            await member.UpdateAsync("2"u8.ToArray(), stop);
        },
        ["discovery"] = async (client, stop) =>
        {
            await using var one = await new ServiceRegistry(client, "/a/services").RegisterAsync(new() { Name = "mail", Id = "1" }, stop);
        },
        ["partitions"] = async (client, stop) =>
        {
            await using var member = await new PartitionGroup(client, "/a/parts", 2).JoinAsync("me", stop);
            var leases = member.TakeAsync(stop).GetAsyncEnumerator(stop);
            Assert.True(await leases.MoveNextAsync());
            await leases.Current.DisposeAsync();
        },
        ["requests"] = async (client, stop) =>
        {
            await client.CreateRootAsync(stop);
            await CertainlyAsync(() => client.TryCreateAsync("/mine", default, CreateMode.Ephemeral, stop).AsTask());
            var read = await client.GetAndWatchAsync("/mine", stop);
            await CertainlyAsync(() => client.SetAsync("/mine", "new"u8.ToArray(), cancellationToken: stop).AsTask());
            Assert.Equal(WatchEventKind.DataChanged, (await read.Watch.Changed.WaitAsync(stop)).Kind);
            Assert.Equal("new"u8.ToArray(), (await client.GetAsync("/mine", stop)).Data);
            await CertainlyAsync(() => client.TryDeleteAsync("/mine", -1, stop).AsTask());
        },
        ["cache"] = async (client, stop) =>
        {
            await using var cache = new ZnodeCache(client, "/");
            await cache.Ready.WaitAsync(stop);
        },
    };

    public enum Line
    {
        /// <summary>A stream in memory, by the option <c>Connect</c>.</summary>
        Stream,

        /// <summary>The same, with watch events that have no zxid.</summary>
        StreamWithoutZxids,

        /// <summary>The default connection, with its own threads.</summary>
        Socket,
    }

    public static TheoryData<string> Names => [.. All.Keys];

    public static IEnumerable<TheoryDataRow<string, Line>> Sweeps =>
        from recipe in All.Keys
        from line in Enum.GetValues<Line>()
        let row = new TheoryDataRow<string, Line>(recipe, line)
        select line != Line.Socket || recipe is "lock" or "requests" or "queue" ? row : row.InExtendedTier();

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [MemberData(nameof(Sweeps))]
    public async Task A_recipe_completes_wherever_its_connection_breaks_and_leaves_nothing_behind(
        string recipe, Line line)
    {
        var messages = await RunAsync(recipe, line, _ => { });
        for (var number = 1; number <= messages; number++)
            await RunAsync(recipe, line, zk => zk.Faults.BreakAtMessage(number));
    }

    [Theory]
    [MemberData(nameof(Sweeps))]
    public async Task A_recipe_that_is_cancelled_at_any_time_does_not_block_others(string recipe, Line line)
    {
        var messages = await RunAsync(recipe, line, _ => { });
        for (var number = 1; number <= messages; number++)
        {
            await using var zk = await StartAsync(line);
            await using var client = Connect(zk, line);
            await client.GetSessionAsync(Token);
            using var stop = new CancellationTokenSource();
            var using_ = All[recipe](client, stop.Token);
            await Task.WhenAny(using_, zk.Faults.WaitForMessagesAsync(zk.Faults.Messages + number, Token));
            await stop.CancelAsync();
            try
            {
                await using_.WaitAsync(Timeout, Token);
            }
            catch (OperationCanceledException)
            {
                // The call was cancelled.
            }

            // The first client keeps running, so its session does not end: the recipe itself must have removed its znodes.
            await using var other = Connect(zk, line);
            await All[recipe](other, Token).WaitAsync(Timeout, Token);
        }
    }

    [Theory]
    [MemberData(nameof(Names))]
    public async Task A_missing_root_of_the_connection_string_is_created(string recipe)
    {
        await using var zk = await StartAsync(Line.Stream);
        await using var client = Connect(zk, Line.Stream, "/not/there");
        await All[recipe](client, Token).WaitAsync(Timeout, Token);
    }

    // Making one of these changes twice does no harm.
    private static async Task CertainlyAsync(Func<Task> change)
    {
        try
        {
            await change();
        }
        catch (ConnectionLossException)
        {
            await change();
        }
    }

    private static async Task<long> RunAsync(string recipe, Line line, Action<TestEnsemble> disturb)
    {
        await using var zk = await StartAsync(line);
        long messages;
        await using (var client = Connect(zk, line, clock: new PatientClock()))
        {
            await client.GetSessionAsync(Token);
            var before = zk.Faults.Messages;
            disturb(zk);
            await All[recipe](client, Token).WaitAsync(Timeout, Token);
            messages = zk.Faults.Messages - before;
        }

        await using var other = Connect(zk, line);
        Assert.Empty(await EphemeralsAsync(other, "/"));
        await All[recipe](other, Token).WaitAsync(Timeout, Token);
        return messages;
    }

    private static async Task<List<string>> EphemeralsAsync(ZooKeeperClient client, string path)
    {
        var found = new List<string>();
        foreach (var name in (await client.GetChildrenAsync(path, Token)).Names)
        {
            var child = path == "/" ? $"/{name}" : $"{path}/{name}";
            if (await client.ExistsAsync(child, Token) is { EphemeralOwner: not 0 })
                found.Add(child);
            found.AddRange(await EphemeralsAsync(client, child));
        }

        return found;
    }

    private static async Task<TestEnsemble> StartAsync(Line line) =>
        await Ensembles.StartAsync(new() { ListenOnLoopback = line == Line.Socket });

    // As in a program, callers continue on the thread pool.
    private static ZooKeeperClient Connect(TestEnsemble zk, Line line, string root = "", TimeProvider? clock = null)
    {
        var options = line == Line.Socket
            ? new ZooKeeperClientOptions { ConnectionString = zk.LoopbackConnectionString }
            : ScriptedLine.OptionsFor(zk, eventsHaveZxids: line == Line.Stream);
        options = options with
        {
            ConnectionString = options.ConnectionString + root,
            TimeProvider = clock ?? TimeProvider.System,
        };

        // One sweep with the pause before a reconnection is enough, and the pauses take most of its time.
        return new(line == Line.Stream ? options : options with { ReconnectDelay = TimeSpan.FromMilliseconds(1) });
    }
}

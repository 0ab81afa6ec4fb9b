using System.Diagnostics;
using Quoll.Client;
using Quoll.Protocol;
using Quoll.Recipes;
using Quoll.Testing;
using Quoll.Tests.Testing;

namespace Quoll.Tests.Recipes;

/// <summary>No server can be reached any more. A call ends, and an observer waits.</summary>
public sealed class OutageTests
{
    private static readonly Dictionary<string, Func<ZooKeeperClient, string, Task>> Calls = new()
    {
        ["leader"] = async (client, _) => await new LeaderElection(client, "/election").GetLeaderAsync(Token),
        ["candidates"] = async (client, _) => await new LeaderElection(client, "/election").GetCandidatesAsync(Token),
        ["lock"] = async (client, _) => await new DistributedLock(client, "/lock").GetContendersAsync(Token),
        ["shared lock"] = async (client, _) => await new ReadWriteLock(client, "/lock").GetContendersAsync(Token),
        ["semaphore"] = async (client, _) => await new DistributedSemaphore(client, "/s", 2).GetContendersAsync(Token),
        ["members"] = async (client, _) => await new GroupMembership(client, "/group/members").GetMembersAsync(Token),
        ["instances"] = async (client, _) => await new ServiceRegistry(client, "/group").ResolveAsync("members", Token),
        ["services"] = async (client, _) => await new ServiceRegistry(client, "/group").GetNamesAsync(Token),
        ["owners"] = async (client, _) => await new PartitionGroup(client, "/group", 4).GetOwnersAsync(Token),
        ["partitions"] = async (client, _) => await PartitionStatus.ReadAsync(client, "/group", Token),
        ["queue"] = async (client, path) => await QueueStatus.ReadAsync(client, path, Token),
        ["first item"] = async (client, path) => await new WorkQueue(client, path).EnqueueAsync(default, null, Token),
        ["new value"] = async (client, path) => await new SharedValue(client, path).GetAsync(Token),
        ["set value"] = async (client, path) => await new SharedValue(client, path).TrySetAsync(new byte[1], 0, Token),
        ["set barrier"] = async (client, path) => await new DistributedBarrier(client, path).SetAsync(Token),
        ["remove barrier"] = async (client, path) => await new DistributedBarrier(client, path).RemoveAsync(Token),
        ["gathering"] = async (client, path) => await new GatheringQueue(client, path, 1).JoinAsync(default, Token),
    };

    private readonly TestClock _clock = new();

    public static TheoryData<string> Names => [.. Calls.Keys];

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [MemberData(nameof(Names))]
    public async Task A_call_ends_at_whichever_request_the_outage_begins_and_so_does_the_next_call(string name)
    {
        await using var zk = await Ensembles.StartAsync(new() { TimeProvider = _clock });
        await using var other = zk.CreateClient();
        await using var leader = await new LeaderElection(other, "/election").CampaignAsync(Token);
        await using var held = await new DistributedLock(other, "/lock").AcquireAsync(Token);
        for (var member = 0; member < 5; member++)
            await other.PutAsync($"/group/members/m{member}", "0", cancellationToken: Token);

        for (var requests = 0; ; requests++)
        {
            var line = new MeteredLine(zk);
            await using var client = await ConnectAsync(zk, line);
            line.FailAfter(requests);

            var failure = await EndOfAsync(Calls[name](client, $"/new-{requests}"));
            if (failure is null)
            {
                Assert.NotEqual(0, requests);
                return;
            }

            Assert.True(line.HasFailed, failure.ToString());
            Assert.IsType<ZooKeeperException>(failure, exactMatch: false);
            var next = await EndOfAsync(Calls[name](client, $"/new-{requests}"));
            Assert.True(next is RequestTimeoutException or ConnectionLossException, $"{next}");
        }
    }

    [Fact]
    public async Task A_barrier_whose_reply_was_lost_before_the_outage_may_be_set()
    {
        await using var zk = await Ensembles.StartAsync(new() { TimeProvider = _clock });
        var line = new MeteredLine(zk);
        await using var client = await ConnectAsync(zk, line);
        await client.CreateAsync("/first");   // reads the ACL of the root
        zk.Faults.DropNextReply(OpCode.Create);
        line.FailAfter(1);

        var failure = await EndOfAsync(new DistributedBarrier(client, "/barrier").SetAsync(Token).AsTask());

        Assert.Equal(RequestOutcome.Unknown, Assert.IsType<RequestTimeoutException>(failure).Outcome);
        await using var other = zk.CreateClient();
        Assert.True(await new DistributedBarrier(other, "/barrier").IsSetAsync(Token));
    }

    [Fact]
    public async Task Observers_outlast_an_outage_that_ends_a_call()
    {
        await using var zk = await Ensembles.StartAsync(new() { TimeProvider = _clock });
        var line = new MeteredLine(zk);
        await using var client = await ConnectAsync(zk, line);
        var election = new LeaderElection(client, "/election");
        line.FailAfter(0);
        var observers = Task.WhenAll(
            election.ObserveLeaderAsync(Token).FirstAsync(Token).AsTask(),
            new GroupMembership(client, "/group").ObserveAsync(Token).FirstAsync(Token).AsTask(),
            new SharedValue(client, "/value").ObserveAsync(Token).FirstAsync(Token).AsTask());

        Assert.IsType<RequestTimeoutException>(await EndOfAsync(election.GetLeaderAsync(Token).AsTask()));
        _clock.Advance(TimeSpan.FromSeconds(20));
        line.FailAfter(int.MaxValue);

        Assert.Null(await EndOfAsync(observers));
    }

    private static async Task<ZooKeeperClient> ConnectAsync(TestEnsemble zk, MeteredLine line)
    {
        var timeout = TimeSpan.FromSeconds(3);
        var client = zk.CreateClient(
            options => line.Configure(options) with { SessionTimeout = timeout, RequestTimeout = timeout });
        await client.GetSessionAsync(Token);
        return client;
    }

    private async Task<Exception?> EndOfAsync(Task call)
    {
        for (var watch = Stopwatch.StartNew(); !call.IsCompleted; await Task.Yield())
        {
            Assert.True(watch.Elapsed < TimeSpan.FromMinutes(1), "The call does not end.");
            _clock.Advance(TimeSpan.FromMilliseconds(250));
        }

        return await Record.ExceptionAsync(() => call);
    }
}

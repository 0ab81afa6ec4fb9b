using Quoll.Client;
using Quoll.Interop.Servers;
using Quoll.Recipes;

namespace Quoll.Interop.Recipes;

/// <summary>Elections on both kinds of servers.</summary>
public sealed class ElectionTests(RecipeServers servers)
{
    private static readonly TimeSpan WaitTimeout = Faults.WaitTimeout;

    [Theory]
    [EachServer]
    public async Task The_first_candidate_leads_and_the_next_takes_over_in_order(ServerKind kind)
    {
        var root = await servers.CreateRootAsync(kind);
        await using var client = await servers.ConnectAsync(kind, root);
        var a = new LeaderLatch(client, "/election", new ElectionOptions { Identity = "a" });
        await a.WaitAsync();
        await using var b = new LeaderLatch(client, "/election", new ElectionOptions { Identity = "b" });
        await Deadline.UntilAsync(WaitTimeout, "b is a candidate", async () => (await a.Election.GetCandidatesAsync()).Count == 2);
        Assert.True(a.IsLeader);
        Assert.False(b.IsLeader);
        Assert.Equal("a", (await b.Election.GetLeaderAsync())?.Identity);

        await a.DisposeAsync();

        await b.WaitAsync();
        Assert.False(a.IsLeader);
        Assert.Equal("b", (await b.Election.GetLeaderAsync())?.Identity);
    }

    [Theory]
    [EachServer]
    public async Task A_leader_whose_session_is_closed_by_others_stops_and_is_elected_again(ServerKind kind)
    {
        var root = await servers.CreateRootAsync(kind);
        await using var client = await servers.ConnectAsync(kind, root);
        var terms = new List<ZooKeeperSession>();
        var running = new LeaderElection(client, "/election").RunAsync(async (leadership, lost) =>
        {
            terms.Add(leadership.Session);
            if (terms.Count == 2)
                return;
            await Faults.EndSessionAsync(client);
            await Task.Delay(Timeout.Infinite, lost);
        });

        await running.WaitAsync(TimeSpan.FromSeconds(30), TestContext.Current.CancellationToken);

        Assert.NotEqual(terms[0].Id, terms[1].Id);
        Assert.True(terms[0].Ended.IsCancellationRequested);
    }

    [Theory]
    [EachServer]
    public async Task An_observer_sees_each_leader_and_when_there_is_none(ServerKind kind)
    {
        var root = await servers.CreateRootAsync(kind);
        await using var client = await servers.ConnectAsync(kind, root);
        var election = new LeaderElection(client, "/election", new ElectionOptions { Identity = "a" });
        using var timeout = new CancellationTokenSource(WaitTimeout);
        var seen = election.ObserveLeaderAsync(timeout.Token).GetAsyncEnumerator(timeout.Token);

        Assert.True(await seen.MoveNextAsync());
        Assert.Null(seen.Current);
        var leadership = await election.CampaignAsync();
        Assert.True(await seen.MoveNextAsync());
        Assert.Equal("a", seen.Current?.Identity);
        await leadership.DisposeAsync();
        Assert.True(await seen.MoveNextAsync());
        Assert.Null(seen.Current);
    }

    [Theory]
    [EachServer]
    public async Task An_exception_of_the_leader_reaches_the_caller(ServerKind kind)
    {
        var root = await servers.CreateRootAsync(kind);
        await using var client = await servers.ConnectAsync(kind, root);
        var election = new LeaderElection(client, "/election");

        await Assert.ThrowsAsync<NotSupportedException>(() => election.RunAsync((_, _) => throw new NotSupportedException()));

        Assert.Empty(await election.GetCandidatesAsync());
    }
}

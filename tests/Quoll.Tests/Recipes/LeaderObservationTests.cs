using Quoll.Recipes;
using Quoll.Tests.Testing;

namespace Quoll.Tests.Recipes;

public sealed class LeaderObservationTests
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Observing_the_leader_continues_if_the_session_ends_during_a_request()
    {
        await using var zk = await Ensembles.StartAsync();
        await using var client = zk.CreateClient(options => options with { SessionTimeout = TimeSpan.FromMilliseconds(400) });
        var session = await client.GetSessionAsync(Token);
        var ended = new TaskCompletionSource();
        await using var telling = session.Ended.Register(ended.SetResult);
        await zk.Servers[0].CrashAsync();

        await using var leaders = new LeaderElection(client, "/election").ObserveLeaderAsync(Token).GetAsyncEnumerator(Token);
        var first = leaders.MoveNextAsync().AsTask();
        await ended.Task.WaitAsync(Timeout, Token);
        await zk.Servers[0].StartAsync();

        Assert.True(await first.WaitAsync(Timeout, Token));
        Assert.Null(leaders.Current);
    }
}

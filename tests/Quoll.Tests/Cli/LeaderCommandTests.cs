using Quoll.Cli;
using Quoll.Cli.Members;

namespace Quoll.Tests.Cli;

/// <summary>The wait of <c>quoll leader 1</c>, after server 3 has begun to hand over.</summary>
public sealed class LeaderCommandTests
{
    [Fact]
    public async Task The_wait_outlasts_the_old_leader_and_a_moment_without_one()
    {
        Queue<long[]> leaders = new([[3], [], [3, 1]]);

        await WaitAsync(leaders);

        Assert.Empty(leaders);
    }

    [Fact]
    public async Task The_wait_ends_once_another_server_leads_and_names_it()
    {
        var failure = await Assert.ThrowsAsync<ShellException>(() => WaitAsync(new([[3], [], [2]])));

        Assert.Contains("server 2 leads, not 1", failure.Message, StringComparison.Ordinal);
    }

    private static Task WaitAsync(Queue<long[]> leaders) => LeaderCommand.UntilLeadsAsync(
        1, former: 3, () => Task.FromResult(leaders.Dequeue()), TestContext.Current.CancellationToken);
}

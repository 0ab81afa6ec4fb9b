using Quoll.Core;
using Quoll.Core.Zab;

namespace Quoll.Tests.Core.Zab;

public sealed class ObserverMastersTests
{
    private const long Leader = 1;
    private const long Former = 2;

    [Theory]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(5)]
    [InlineData(7)]
    public void An_observer_tries_the_former_leader_only_after_all_other_followers(int count)
    {
        long[] voters = [.. Enumerable.Range(1, count)];
        for (var seed = 1u; seed <= 20; seed++)
        {
            var masters = new ObserverMasters(voters, new Prng(seed));

            // After a failed attempt, the leader of the last role is the present one.
            var tried = Enumerable.Range(0, 2 * count)
                .Select(attempt => masters.Next(Leader, attempt == 0 ? Former : Leader).Server).ToList();

            Assert.Equal(voters.Except([Leader, Former]), tried.Take(count - 2).Order());
            Assert.Contains(Former, tried);
        }
    }
}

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
    public void An_observer_tries_a_silent_former_leader_only_after_repeated_attempts_at_others(int count)
    {
        long[] voters = [.. Enumerable.Range(1, count)];
        for (var seed = 1u; seed <= 20; seed++)
        {
            var masters = new ObserverMasters(voters, new Prng(seed));
            masters.OnServiceEnded();
            foreach (var voter in voters.Except([Former]))
                masters.OnVoteReceived(voter);

            var tried = Enumerable.Range(0, 2 * count).Select(_ => masters.Next(Leader).Server).ToList();

            long[] first = count == 2 ? [Former] : [.. voters.Except([Leader, Former])];
            Assert.Equal(first, tried.Take(count).Distinct().Order());
            Assert.Contains(Former, tried);
        }
    }
}

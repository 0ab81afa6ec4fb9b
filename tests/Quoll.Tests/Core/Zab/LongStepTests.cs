using Quoll.Protocol;

namespace Quoll.Tests.Core.Zab;

/// <summary>A silent leader may be closing a session with very many ephemerals.</summary>
public sealed class LongStepTests
{
    [Theory, Trait(Tier.Trait, Tier.Extended)]
    [InlineData(CreateMode.EphemeralSequential, 3)]
    [InlineData(CreateMode.PersistentSequential, 2)]
    public void Followers_give_it_time_for_that_and_no_more(CreateMode mode, long leader)
    {
        using var ensemble = KeepingEnsemble.Serves(options => options with { LeaderTimeout = 200 });
        var client = ensemble.Client(1);
        for (var round = 0; round < 60; round++)
            ensemble.Ask(client, Ask.Multi([.. Enumerable.Repeat(Ask.Create("/e", mode: mode), 1000)]));

        ensemble.Freeze(3);
        ensemble.Run(450);
        Assert.Equal(leader, ensemble[1].Peer.Follows);
        ensemble.Run(600);

        Assert.Equal(2, ensemble[1].Peer.Follows);
    }
}

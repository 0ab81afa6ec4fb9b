using Quoll.Core;

namespace Quoll.Tests.Core.Zab;

/// <summary>Ensembles with the times of the package, whose connections outlive elections.</summary>
internal static class KeepingEnsemble
{
    /// <summary>Starts the voters, of which the last one leads, and one observer.</summary>
    public static SteppedEnsemble Serves(Func<PeerOptions, PeerOptions>? adjust = null, int voters = 3)
    {
        var ensemble = new SteppedEnsemble(SteppedServer.Config(voters, observers: 1), options =>
        {
            var usual = options with { TickTime = 2_000 };
            return adjust?.Invoke(usual) ?? usual;
        });
        ensemble.Run(5_000);
        Assert.NotNull(ensemble[voters].Peer.LeadsInEpoch);
        return ensemble;
    }

    public static void HandOver(SteppedEnsemble ensemble, long from, long to)
    {
        ensemble[from].Do(peer => Assert.Null(peer.HandOver(to)));
        ensemble.Run(100);
        Assert.NotNull(ensemble[to].Peer.LeadsInEpoch);
    }
}

using System.Numerics;
using Quoll.Core.Quorum;

namespace Quoll.Tools.Findings;

/// <summary>
/// Decides whether voters may go, for <c>status</c>, <c>replace</c>, <c>reconfig</c> and the console.
/// </summary>
/// <param name="ensemble">The configuration, with its groups and weights.</param>
/// <param name="working">The servers on which a quorum can rely. Observers among them are ignored.</param>
/// <param name="links">The links between them. Unknown ones count as working.</param>
internal sealed class VoterTally(EnsembleConfig ensemble, IEnumerable<long> working, VoterLinks links)
{
    public const int NoQuorum = -1;

    private const int MaxCounted = 12;

    private readonly long[] _voters = [.. working.Where(ensemble.Voters.Contains)];

    /// <summary>True if the working voters can serve. A leader that is not among them hands over as it goes.</summary>
    public bool CanServe => links.CanServe(ensemble, _voters) || links.CanTakeOver(ensemble, _voters);

    /// <summary>How many working voters may fail, whichever they are; or <see cref="NoQuorum"/>.</summary>
    public int MayFail => !ensemble.Verifier.IsQuorum(_voters) ? NoQuorum
        : _voters.Length <= MaxCounted ? CountSpare()
        : EstimateSpare();

    /// <summary>True if the other working voters can serve after an orderly stop of this server.</summary>
    public bool CanStop(long id)
    {
        var left = Array.FindAll(_voters, voter => voter != id);
        return links.CanServe(ensemble, left) || (id == links.Leader && links.CanTakeOver(ensemble, left));
    }

    private int CountSpare()
    {
        var fewest = _voters.Length;
        for (var gone = 1u; gone < 1u << _voters.Length; gone++)
        {
            long[] left = [.. _voters.Where((_, place) => (gone & (1u << place)) == 0)];
            if (!links.CanServe(ensemble, left))
                fewest = Math.Min(fewest, BitOperations.PopCount(gone));
        }

        return fewest - 1;
    }

    // There are too many subsets to try. With groups, only single failures are tried.
    private int EstimateSpare()
    {
        if (ensemble.IsPlain)
            return Math.Max(_voters.Length - (ensemble.Voters.Count / 2) - 1 - links.Broken.Count, 0);
        return _voters.All(gone => links.CanServe(ensemble, Array.FindAll(_voters, voter => voter != gone))) ? 1 : 0;
    }
}

using Quoll.Core.Quorum;

namespace Quoll.Tools.Findings;

/// <summary>The ids of two followers that have no connection for elections.</summary>
internal sealed record BrokenLink(long Lower, long Higher)
{
    public override string ToString() => $"server {Lower} cannot reach server {Higher}";
}

/// <summary>Decides whether some voters could serve without the others, from the connections between them.</summary>
/// <param name="Leader">Null if it is unknown.</param>
/// <param name="Broken">The links that the leader has reported. All others are assumed to work.</param>
internal sealed record VoterLinks(long? Leader, IReadOnlyList<BrokenLink> Broken)
{
    public static VoterLinks Unknown { get; } = new(null, []);

    public IEnumerable<BrokenLink> BrokenAmong(IEnumerable<long> voters) =>
        Broken.Where(link => voters.Contains(link.Lower) && voters.Contains(link.Higher));

    /// <summary>True if these voters are a quorum that has the leader, or that can elect one.</summary>
    public bool CanServe(EnsembleConfig ensemble, long[] voters)
    {
        if (Broken.Count == 0 || voters.Any(voter => voter == Leader))
            return ensemble.Verifier.IsQuorum(voters);

        // Servers pass votes on, so a voter that reaches only a few can win an election, and then be unable to lead.
        var able = Array.FindAll(voters, voter => ensemble.Verifier.IsQuorum(ReachedBy(voter, voters)));
        return able.Length > 0 && voters.Except(able).All(voter => ReachedBy(voter, able).Length == 0);
    }

    /// <summary>True if these voters are a quorum, and all reach one to which the leader can hand over.</summary>
    public bool CanTakeOver(EnsembleConfig ensemble, long[] voters) => ensemble.Verifier.IsQuorum(voters)
        && voters.Any(next => ensemble.Verifier.WeightOf(next) > 0 && ReachedBy(next, voters).Length == voters.Length);

    private long[] ReachedBy(long voter, long[] others) => Array.FindAll(
        others, other => !Broken.Contains(new BrokenLink(Math.Min(voter, other), Math.Max(voter, other))));
}

using Quoll.Protocol;

namespace Quoll.Core.Zab;

/// <summary>
/// The confirmed writes that a voter's saved record shows and its files lack. Until it has them again, it does not
/// lead, and helps no server without them to lead. <c>docs/internals/histories.md</c> has the rules.
/// </summary>
/// <param name="saved">The record on disk.</param>
internal sealed class HistoryFloor(HistoryRecord saved)
{
    public HistoryRecord Saved => saved;

    /// <summary>The commit mark.</summary>
    public Zxid Mark => saved.Mark;

    /// <summary>In the present role, a leader whose history ends before this is followed only once it serves.</summary>
    public Zxid LeastOfLeader { get; set; }

    /// <summary>The epoch that this server claims in the present role, if the election has lowered the floor.</summary>
    public long? LoweredEpoch { get; set; }

    /// <summary>True if a history lacks the mark, or a transaction before it.</summary>
    public bool IsMissingIn(EpochTable history) => history.Last < Mark || HasGapIn(history);

    /// <summary>True if a history lacks the end of an epoch, and goes on in a later one.</summary>
    public bool HasGapIn(EpochTable history) => IntactEpochOf(history) < history.Last.Epoch;

    /// <summary>The newest epoch whose beginning a history still has, together with all that came before.</summary>
    public long IntactEpochOf(EpochTable history)
    {
        var lacking = history.Contradicts(saved.Table) ? null : history.FirstEpochLacking(saved.Table, Mark);
        return Math.Min(lacking ?? int.MaxValue, history.Last.Epoch);
    }
}

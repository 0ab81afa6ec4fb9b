using Quoll.Core.Zab;

namespace Quoll.Core.Roles;

/// <summary>A server has confirmed writes that its leader lacks. Only an operator can decide which history wins.</summary>
/// <param name="From">The server to name in <c>quoll rejoin</c>.</param>
/// <param name="Why">The ends of both histories, for people.</param>
internal sealed record Conflict(long From, string Why);

/// <summary>
/// Decides when refusals to follow a leader become a conflict. A single one means nothing, since correct elections,
/// too, can choose a server that is behind. Nothing of this is stored.
/// </summary>
internal sealed class Conflicts(Ensemble ensemble)
{
    /// <summary>Refusals belong together if fewer than so many times <c>initLimit</c> lie between them.</summary>
    private const int MaxGap = 3;

    private const int RepeatEveryMs = 600_000;

    private readonly HashSet<long> _empty = [];
    private (Instant First, Instant Last)? _refusals;
    private Instant _nextNotice;

    /// <summary>Null unless refusals have lasted for <c>initLimit</c>, or only an operator can end them.</summary>
    public Conflict? Current { get; private set; }

    private Eligibility Eligibility => ensemble.Eligibility;

    // An operator who chooses this server's history runs quoll rejoin on the others.
    private bool IsQuorumWithEmpty => ensemble.Members.IsQuorum([ensemble.Self, .. _empty]);

    /// <param name="conflict">The conflict, if the refusals last.</param>
    /// <param name="now">The time.</param>
    public void OnRefused(Conflict conflict, Instant now)
    {
        var first = _refusals?.First ?? now;
        _refusals = (first, now);
        if (now - first < ensemble.InitTime && !Eligibility.AwaitsOperator)
            return;
        if (Current?.From != conflict.From || now >= _nextNotice)
        {
            _nextNotice = now + RepeatEveryMs;
            ensemble.Notice(NoticeKind.HistoryConflict, conflict.From, conflict.Why);
        }

        Current = conflict;
    }

    public void OnVote(long from, bool showsNoHistory)
    {
        if (showsNoHistory && ensemble.Config.Voters.Contains(from))
            _empty.Add(from);
        else
            _empty.Remove(from);
    }

    /// <summary>The server serves, or one of the two histories was given up.</summary>
    public void End()
    {
        (_refusals, Current) = (null, null);
        Eligibility.EndAbstention();
    }

    /// <summary>Returns true if the server votes again.</summary>
    public bool Advance(Instant now)
    {
        var stayedOut = Eligibility.StaysOut;
        if (Eligibility.AwaitsOperator ? IsQuorumWithEmpty : now - _refusals?.Last > MaxGap * (long)ensemble.InitTime)
            End();
        Eligibility.Advance(now);
        return stayedOut && !Eligibility.StaysOut;
    }
}

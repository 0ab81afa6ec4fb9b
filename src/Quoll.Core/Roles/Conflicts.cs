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

    private (Instant First, Instant Last)? _refusals;
    private Instant _staysOutUntil;
    private Instant _nextNotice;

    /// <summary>Null unless refusals have lasted for <c>initLimit</c>.</summary>
    public Conflict? Current { get; private set; }

    /// <param name="conflict">The conflict, if the refusals last.</param>
    /// <param name="staysOut">
    /// A quorum of this server's own voters follows that leader. This server must not win their next election.
    /// </param>
    /// <param name="now">The time.</param>
    public void OnRefused(Conflict conflict, bool staysOut, Instant now)
    {
        var first = _refusals?.First ?? now;
        _refusals = (first, now);
        if (staysOut)
            (ensemble.StaysOut, _staysOutUntil) = (true, now + ensemble.InitTime);
        if (now - first < ensemble.InitTime)
            return;
        if (Current?.From != conflict.From || now >= _nextNotice)
        {
            _nextNotice = now + RepeatEveryMs;
            ensemble.Notice(NoticeKind.HistoryConflict, conflict.From, conflict.Why);
        }

        Current = conflict;
    }

    /// <summary>The server serves, or its history was set aside.</summary>
    public void End() => (_refusals, Current, ensemble.StaysOut) = (null, null, false);

    /// <summary>Returns true if the server votes again, because the leader that it refused is gone.</summary>
    public bool Advance(Instant now)
    {
        if (now - _refusals?.Last > MaxGap * (long)ensemble.InitTime)
            End();
        if (!ensemble.StaysOut || now < _staysOutUntil)
            return false;
        ensemble.StaysOut = false;
        return true;
    }
}

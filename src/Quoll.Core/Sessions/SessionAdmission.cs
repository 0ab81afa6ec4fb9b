namespace Quoll.Core.Sessions;

/// <summary>Limits on the clients that begin or resume a session at a time. Each takes tokens, which are added at a steady rate.</summary>
internal sealed record AdmissionOptions
{
    /// <summary>The most tokens that can be saved; 0 admits everybody.</summary>
    public int Tokens { get; init; }

    /// <summary>Every so many milliseconds, <see cref="FillCount"/> tokens are added.</summary>
    public int FillTime { get; init; } = 1;

    public int FillCount { get; init; } = 1;

    /// <summary>
    /// True if the kinds of sessions cost different numbers of tokens; otherwise each session costs one. <see cref="Tokens"/> and
    /// <see cref="FillCount"/> are then multiplied by the cost of a new session.
    /// </summary>
    public bool IsWeighted { get; init; }

    public int NewCost { get; init; } = 3;

    public int NewLocalCost { get; init; } = 1;

    public int ResumedCost { get; init; } = 2;

    /// <summary>The cost of each kind of session. As with Apache's server, none costs less than a new local one.</summary>
    public (long New, long NewLocal, long Resumed) Costs =>
        IsWeighted ? (Math.Max(NewCost, NewLocalCost), NewLocalCost, Math.Max(ResumedCost, NewLocalCost)) : (1, 1, 1);
}

/// <summary>
/// Admits clients while there are tokens. A client that resumes its session comes first: if it is late, it loses its locks, while a new
/// client only begins later. So the last quarter of the tokens is for resumed sessions.
/// </summary>
internal sealed class SessionAdmission(AdmissionOptions options)
{
    private readonly (long New, long NewLocal, long Resumed) _costs = options.Costs;
    private readonly long _most = options.Tokens * options.Costs.New;
    private long _tokens = options.Tokens * options.Costs.New;
    private Instant _filled;

    public AdmissionOptions Options => options;

    public bool Admits(Instant now, bool isNew, bool isLocal)
    {
        if (options.Tokens == 0)
            return true;
        var added = (now - _filled) * options.FillCount * _costs.New / options.FillTime;
        if (added > 0)
        {
            _tokens = Math.Min(_most, _tokens + added);
            _filled = now;
        }

        var cost = !isNew ? _costs.Resumed : isLocal ? _costs.NewLocal : _costs.New;
        if (_tokens - (isNew ? _most / 4 : 0) < cost)
            return false;
        _tokens -= cost;
        return true;
    }
}

namespace Quoll.Core.Zab;

/// <summary>Limits how often and for how long a learner tries to connect to its master, with a pause between attempts.</summary>
internal sealed class ConnectAttempts(Instant until)
{
    private const int Max = 5;
    private const int Pause = 100;
    private int _made;
    private Instant? _next;

    public bool MayGoOn(Instant now) => _made < Max && now < until;

    public bool IsFirst => _made == 1;

    public void Begin() => _made++;

    public void Rest(Instant now) => _next = now + Pause;

    /// <summary>True once after each pause.</summary>
    public bool IsNextDue(Instant now)
    {
        if (_next is not { } next || now < next)
            return false;
        _next = null;
        return true;
    }
}

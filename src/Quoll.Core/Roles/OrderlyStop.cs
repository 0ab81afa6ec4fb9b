namespace Quoll.Core.Roles;

/// <summary>
/// The stop of a server: it reads no more requests, answers those that it has read, hands over if it leads, and closes
/// the connections of its clients. Each wait has a bound.
/// </summary>
/// <param name="replica">The server's clients.</param>
/// <param name="roles">Its roles; null for a standalone server.</param>
internal sealed class OrderlyStop(Replica replica, RoleChanges? roles)
{
    private const int MaxAnswerMs = 3_000;

    private Instant? _deadline;
    private bool _hasAnswered;

    public bool IsDone => _hasAnswered && roles is not { IsHandingOver: true };

    public void Advance(Instant now)
    {
        _deadline ??= now + MaxAnswerMs;
        if (_hasAnswered || (replica.Service.HasUnanswered && now < _deadline))
            return;
        _hasAnswered = true;
        if (roles is null)
            replica.Service.Dismissals.CloseAll();
        else
            roles.Retire();
    }
}

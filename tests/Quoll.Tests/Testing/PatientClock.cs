using Quoll.Recipes.Requests;

namespace Quoll.Tests.Testing;

/// <summary>
/// The real clock, for a client that must finish a release or the closing of its session before the test goes on. Both
/// wait only two seconds for the server, and a busy machine can stall for longer. This clock extends those waits.
/// </summary>
internal sealed class PatientClock : TimeProvider
{
    /// <summary>Less than the session timeout, so that no expiry hides a missing release.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(20);

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
        base.CreateTimer(callback, state, dueTime == Background.Timeout ? Patience : dueTime, period);
}

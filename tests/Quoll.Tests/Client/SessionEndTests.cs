using Quoll.Client;

namespace Quoll.Tests.Client;

/// <summary>The order in which a session signals its end.</summary>
public sealed class SessionEndTests
{
    [Fact]
    public async Task The_end_is_signalled_after_all_callbacks_for_the_expired_lease_have_run()
    {
        var time = TimeProvider.System;
        var session = new ZooKeeperSession(1, [], TimeSpan.FromHours(1), TimeSpan.Zero, time, time.GetTimestamp());
        using var isTelling = new ManualResetEventSlim();
        using var goesOn = new ManualResetEventSlim();
        session.Lease.Register(() =>
        {
            isTelling.Set();
            goesOn.Wait(TestContext.Current.CancellationToken);
        });
        session.End();
        var telling = Task.Run(session.CheckLease, TestContext.Current.CancellationToken);
        isTelling.Wait(TestContext.Current.CancellationToken);

        _ = session.NotifyEndedAsync();

        Assert.False(session.Ended.IsCancellationRequested);
        var ended = new TaskCompletionSource();
        session.Ended.Register(ended.SetResult);
        goesOn.Set();
        await telling;
        await ended.Task.WaitAsync(TestContext.Current.CancellationToken);
    }
}

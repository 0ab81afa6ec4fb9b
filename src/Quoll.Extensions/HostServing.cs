using Microsoft.Extensions.Hosting;
using Quoll.Recipes.Requests;

namespace Quoll.Extensions;

/// <summary>
/// Limits a job, a worker or a leader service to the time in which its host serves. Before that time, the start may yet
/// fail. After it, the host's ports close, and its services stop one after the other, which can take long.
/// </summary>
internal static class HostServing
{
    /// <summary>A host never counts as started if a service does its endless work in <c>StartAsync</c>.</summary>
    private static readonly TimeSpan ReminderInterval = TimeSpan.FromMinutes(2);

    /// <summary>Waits until the application has started, and runs the work until it begins to stop.</summary>
    /// <param name="application">The host's lifetime; null if it has none, and then there is no wait.</param>
    /// <param name="clock">Times the reminders.</param>
    /// <param name="announce">Called if the wait begins.</param>
    /// <param name="remind">Called every few minutes of the wait.</param>
    /// <param name="work">Runs until its token fires. It is not called if the host stops first.</param>
    /// <param name="stoppingToken">The token of the hosted service.</param>
    public static async Task RunAsync(
        IHostApplicationLifetime? application, TimeProvider clock, Action? announce, Action remind,
        Func<CancellationToken, Task> work, CancellationToken stoppingToken)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(
            stoppingToken, application?.ApplicationStopping ?? default);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(
            application?.ApplicationStarted ?? new CancellationToken(canceled: true), stop.Token);
        for (var report = announce; !either.IsCancellationRequested; report = remind)
        {
            var wait = Background.PauseAsync(ReminderInterval, clock, either.Token);
            report?.Invoke();
            await wait.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        if (!stop.IsCancellationRequested)
            await work(stop.Token).ConfigureAwait(false);
    }
}

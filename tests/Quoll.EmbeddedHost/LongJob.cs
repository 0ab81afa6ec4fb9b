using Quoll.Jobs;
using Quoll.Recipes;

namespace Quoll.EmbeddedHost;

/// <summary>
/// A scheduled job that works until the application stops. With <c>Trial:JobEnds=cancelled</c>, it works until it is
/// cancelled, and then returns normally.
/// </summary>
internal sealed class LongJob(IHostApplicationLifetime lifetime, IConfiguration configuration) : IScheduledJob
{
    public async Task ExecuteAsync(DateTimeOffset due, LockHandle leadership, CancellationToken cancellationToken)
    {
        Console.WriteLine("the job has begun");
        var end = configuration["Trial:JobEnds"] == "cancelled" ? cancellationToken : lifetime.ApplicationStopping;
        await Task.Delay(Timeout.Infinite, end).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await leadership.Fenced.PutAsync("/report", "written at the end", cancellationToken: CancellationToken.None);
    }
}

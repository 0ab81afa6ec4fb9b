using System.Globalization;
using Quoll.Jobs;
using Quoll.Recipes;

namespace Quoll.Samples.RunOnce;

/// <summary>Simulates some work, and stores its result in <c>/report</c>.</summary>
internal sealed class Report(SampleRun run) : IScheduledJob
{
    public async Task ExecuteAsync(DateTimeOffset due, LockHandle leadership, CancellationToken cancellationToken)
    {
        var (host, seconds) = (run.Arguments[0], double.Parse(run.Arguments[2], CultureInfo.InvariantCulture));
        Console.WriteLine($"{host} begins {due:s}Z with the token {leadership.FencingToken}");
        await Task.Delay(TimeSpan.FromSeconds(seconds), cancellationToken);

        // The server refuses this write if another host has taken over.
        await leadership.Fenced.PutAsync("/report", $"{due:s}Z, by {host}", cancellationToken: cancellationToken);
    }
}

using System.Diagnostics;
using System.Globalization;
using Quoll.Client;
using Quoll.Interop.Embedded;
using Quoll.Interop.Servers;

namespace Quoll.Interop.Ensembles.RandomFaults;

/// <summary>
/// One <see cref="Worker"/> for each server. An application runs its own, whose client knows only the embedded server.
/// The others run in this process, and know all servers.
/// </summary>
internal sealed class Workers : IDisposable
{
    private readonly TempDirectory _journals = new();

    /// <summary>Makes the application with this number run a worker whenever it starts.</summary>
    public Dictionary<string, string> EnvironmentOf(int number) => new()
    {
        ["Trial__Journal"] = JournalOf(number),
        ["ZooKeeper__SessionTimeout"] = $"{SessionLedger.Timeout}",
    };

    /// <summary>Runs the workers of this process until <paramref name="stop"/> fires.</summary>
    public Task RunAsync(EnsembleRun ensemble, CancellationToken stop) => Task.WhenAll(
        ensemble.Servers.Where(server => !IsApplication(server)).Select(async server =>
        {
            await using var client = new ZooKeeperClient(
                new ZooKeeperClientOptions
                {
                    ConnectionString = ensemble.Addresses,
                    SessionTimeout = SessionLedger.Timeout,
                });
            await new Worker(client, JournalOf(ensemble.NumberOf(server))).RunAsync(stop);
        }));

    public static Task StopInApplicationsAsync(EnsembleRun ensemble) =>
        Task.WhenAll(ensemble.Servers.Where(IsApplication).Select(server => server.CallAsync("/stop-working")));

    /// <summary>The steps of all workers, with their times since the timestamp <paramref name="origin"/>.</summary>
    public ILookup<Work, TimeSpan> StepsSince(long origin) =>
        Directory.GetFiles(_journals.Path)
            .SelectMany(journal => File.ReadAllText(journal).Split('\n')[..^1])
            .Select(line => line.Split(' '))
            .Select(words => (Work: words[0], Began: long.Parse(words[1], CultureInfo.InvariantCulture)))
            .Where(step => step.Began >= origin)
            .ToLookup(step => Enum.Parse<Work>(step.Work), step => Stopwatch.GetElapsedTime(origin, step.Began));

    public void Dispose() => _journals.Dispose();

    private static bool IsApplication(ServerProcess server) => server.Place.Program == Application.Program;

    private string JournalOf(int number) => _journals.File($"worker-{number}");
}

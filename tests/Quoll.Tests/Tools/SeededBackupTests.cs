using System.Diagnostics;
using System.Globalization;

namespace Quoll.Tests.Tools;

/// <summary>Runs seeds of <see cref="BackupRuns"/>. With <c>QUOLL_BACKUP_MINUTES</c>, it goes on with new ones for that long.</summary>
public class SeededBackupTests
{
    private const int Seeds = 12;

    [Fact, Trait(Tier.Trait, Tier.Extended)]
    public async Task Each_moment_that_a_command_claims_restores_to_the_tree_of_that_moment()
    {
        var (first, budget) = (Number("QUOLL_BACKUP_SEED"), TimeSpan.FromMinutes(Number("QUOLL_BACKUP_MINUTES")));
        var (clock, seed, backups, restores) = (Stopwatch.StartNew(), first, 0, 0);
        for (; seed < first + Seeds || clock.Elapsed < budget; seed++)
        {
            using var runs = new BackupRuns(seed);
            var fault = await Record.ExceptionAsync(() => runs.RunAsync(steps: 60));
            Assert.True(fault is null, $"QUOLL_BACKUP_SEED={seed}: {fault}");
            (backups, restores) = (backups + runs.Checked.Backups, restores + runs.Checked.Restores);
        }

        TestContext.Current.TestOutputHelper!.WriteLine($"{seed - first} seeds, {backups} backups, {restores} restores");
        Assert.True(backups > 8 * Seeds && restores > 2 * Seeds, $"Only {backups} backups and {restores} restores have succeeded.");
    }

    private static int Number(string variable) =>
        int.Parse(Environment.GetEnvironmentVariable(variable) ?? "0", CultureInfo.InvariantCulture);
}

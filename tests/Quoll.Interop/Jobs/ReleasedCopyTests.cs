using Quoll.Interop.Clients;
using Quoll.Interop.Servers;
using static Quoll.Interop.Jobs.CronControlTests;
using static Quoll.Interop.Jobs.CronScene;

namespace Quoll.Interop.Jobs;

/// <summary>Copies of version 0.2.1724, which knows no pause, no request and no count of failures.</summary>
[Trait("server", "Quoll")]
[Trait("runs", "nightly")]
public sealed class ReleasedCopyTests
{
    private static string Released => Environment.GetEnvironmentVariable("QUOLL_RELEASED_PROGRAM")
        ?? throw new InvalidOperationException("QUOLL_RELEASED_PROGRAM must name the program of version 0.2.1724.");

    [Fact]
    public async Task An_old_leader_sleeps_through_a_pause_and_runs_its_time()
    {
        await using var scene = await StartAsync();
        var due = DateTime.UtcNow.AddSeconds(90);
        using var old = StartOld(scene, $"{due.Minute} {due.Hour} * * *", "echo ran");
        await scene.UntilRecordAsync();

        Assert.Matches("^0 ", await ActAsync(scene, "--pause"));
        Assert.Matches("^0 ", await ActAsync(scene, "--resume"));
        Assert.Matches("^1 No instance .* has taken the request", await ActAsync(scene, "--run-now"));

        await Deadline.UntilAsync(
            3 * Patience, "the run", async () => (await ActAsync(scene, "--resume")).Contains(" succeeded "));
        Assert.Single(await StopAsync(old), "ran");
    }

    [Fact]
    public async Task An_old_copy_starts_nothing_during_a_pause_and_goes_on_after_it()
    {
        await using var scene = await StartAsync();
        using var old = StartOld(scene, "@every_second", "echo begun; read line");
        await old.ExpectAsync("begun");

        Assert.Matches("^0 .*Warning: its instance runs version", await ActAsync(scene, "--pause"));
        var paused = (await scene.Client.GetAsync(RecordPath)).Stat;
        old.Send("finish");
        await UntilLoggedAsync(old, "quoll-job/1-paused");
        Assert.Equal(paused, await scene.Client.ExistsAsync(RecordPath));

        Assert.Matches("^0 .*A run is owed", await ActAsync(scene, "--resume"));
        await old.ExpectAsync("begun");
    }

    [Fact]
    public async Task The_success_of_an_old_copy_ends_the_alert_of_earlier_failures()
    {
        await using var scene = await StartAsync();
        using (var failing = scene.Shell.Start("cron", Job, "--schedule", "@every_second", "--", "false"))
        {
            await UntilLoggedAsync(failing, "failed in its run");
            await UntilLoggedAsync(failing, "failed in its run");
            await StopAsync(failing);
        }

        Assert.Contains("\"failures\":2", (await scene.Shell.RunAsync("cron", Job, "-o", "json")).Printed[0]);
        using var old = StartOld(scene, "@every_second", "true");
        await scene.UntilOutcomeAsync("succeeded");

        Assert.Contains("\"failures\":0", (await scene.Shell.DoAsync("cron", Job, "-o", "json"))[0]);
    }

    private static ClientProgram StartOld(CronScene scene, string schedule, string script) => ClientProgram.Start(
        "sh", "-c", """exec "$0" "$@" 2>&1""", Released, "cron", Job, "--schedule", schedule, "--timeout", "2m",
        "--server", scene.Server.Address, "--", "sh", "-c", script);
}

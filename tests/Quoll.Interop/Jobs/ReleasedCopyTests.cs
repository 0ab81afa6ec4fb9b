using System.Text.Json.Nodes;
using Quoll.Client;
using Quoll.Interop.Clients;
using Quoll.Interop.Security;
using Quoll.Interop.Servers;
using static Quoll.Interop.Jobs.CronControlTests;
using static Quoll.Interop.Jobs.CronScene;

namespace Quoll.Interop.Jobs;

/// <summary>The instances and commands of the last release share a job with those of this version.</summary>
[Trait("server", "Quoll")]
[Trait("runs", "nightly")]
public sealed class ReleasedCopyTests
{
    private static string Released => Environment.GetEnvironmentVariable("QUOLL_RELEASED_PROGRAM")
        ?? throw new InvalidOperationException("QUOLL_RELEASED_PROGRAM must name the program of the last release.");

    [Fact]
    public async Task An_old_leader_takes_a_request_and_stores_its_outcome_during_a_pause()
    {
        await using var scene = await StartAsync();
        using var old = StartOld(scene, "@yearly", "echo begun; read line");
        await scene.UntilRecordAsync();

        Assert.Matches("^0 .* running ", await ActAsync(scene, "--run-now"));
        await old.ExpectAsync("begun");
        Assert.Matches("^0 .* paused .*continues[^W]*$", await ActAsync(scene, "--pause"));
        old.Send("finish");

        await scene.UntilOutcomeAsync("succeeded");
        Assert.Matches("^0 .* succeeded ", await ActAsync(scene, "--resume"));
        Assert.Single(await StopAsync(old), "begun");
    }

    [Fact]
    public async Task An_old_instance_starts_nothing_during_a_pause_and_goes_on_after_it()
    {
        await using var scene = await WithOwedRunAsync();
        Assert.Matches("^0 ", await ActAsync(scene, "--pause"));
        using var old = StartOld(scene, "@every_second", "echo begun");

        await UntilLoggedAsync(old, "is paused, and skips its run");
        await UntilLoggedAsync(old, "is paused, and skips its run");

        Assert.DoesNotContain("begun", old.Said);
        Assert.Matches("^0 ", await ActAsync(scene, "--resume"));
        await old.ExpectAsync("begun");
    }

    [Fact]
    public async Task The_success_of_an_old_instance_ends_the_alert_of_earlier_failures()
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

    [Fact]
    public async Task Old_commands_keep_the_deadline_of_a_run_and_an_old_instance_takes_the_job_over()
    {
        await using var scene = await WithOwedRunAsync();
        using var current = scene.Start("echo begun; read line", "--run-timeout", "1h");
        await current.ExpectAsync("begun");
        var running = await scene.UntilOutcomeAsync("running");
        Assert.InRange(
            (DateTime)running["deadline"]!, ((DateTime)running["started"]!).AddHours(1), DateTime.UtcNow.AddHours(1));
        using var old = StartOld(scene, "@yearly", "echo ran");

        Assert.Equal(0, RunOld(scene).ExitCode);
        Assert.Equal(0, RunOld(scene, "--pause").ExitCode);
        Assert.True(JsonNode.DeepEquals(running, await scene.UntilOutcomeAsync("running")));
        current.Send("finish");
        await scene.UntilOutcomeAsync("succeeded");
        Assert.Equal(0, RunOld(scene, "--resume").ExitCode);
        await StopAsync(current);

        await UntilLoggedAsync(old, "is the leader");
        Assert.Matches("^0 ", await ActAsync(scene, "--run-now"));
        await old.ExpectAsync("ran");
        Assert.Null((await scene.UntilOutcomeAsync("succeeded"))["deadline"]);
    }

    [Fact]
    public async Task An_old_leader_ends_the_alert_of_a_hung_run_whose_instance_is_gone()
    {
        await using var scene = await StartAsync();
        await scene.Client.PutAsync(RecordPath, """
            {"format":"quoll-job/1","schedule":"@yearly","timeZone":"UTC","next":"2200-01-01T00:00:00Z",
             "last":{"due":"2020-01-01T00:00:00Z","attempt":1,"outcome":"running","deadline":"2020-01-01T01:00:00Z"}}
            """);
        Assert.Contains("\"overdue\"", (await scene.Shell.RunAsync("cron", Job, "-o", "json")).Printed[0]);

        using var old = StartOld(scene, "@yearly", "true");
        await scene.UntilOutcomeAsync("interrupted");

        var status = (await scene.Shell.RunAsync("cron", Job, "-o", "json")).Printed[0];
        Assert.Contains("\"alerts\":[\"interrupted\"]", status);
    }

    [Fact]
    public async Task Both_versions_lead_in_turn_on_the_ensemble_of_init_and_keep_one_list_of_runs()
    {
        await using var ensemble = new InitEnsemble();
        await ensemble.StartAsync("app");
        using var job = new MixedJob(ensemble);
        var (old, current) = (Released, ServerCommand.QuollProgram);
        job.Start(current);
        await job.UntilRunsByAsync(current);
        job.Start(old);
        await job.ControlAsync(by: old, leader: current);

        // A leader resigns after a failure.
        await job.FailOnceAsync();
        await job.UntilRunsByAsync(old);
        await job.ControlAsync(by: current, leader: old);
        await job.KillDuringRunAsync(old);
        await job.UntilRunsByAsync(current);
        job.Start(old);
        await job.KillDuringRunAsync(current);
        await job.UntilRunsByAsync(old);
        job.Start(current);
        await job.StopAsync(old);
        await job.UntilRunsByAsync(current);
        await job.StopAsync(current);

        var runs = job.CheckRuns();
        Assert.Contains(runs, run => (string?)run["detail"] == "exit code 3");
        Assert.InRange(runs.Count(run => (string?)run["outcome"] == "interrupted"), 2, 5);
        Assert.False(job.HasSeenGapAmongLatest);
    }

    private static CommandRun RunOld(CronScene scene, params string[] flags) =>
        CommandRun.Of(Released, ["cron", Job, .. flags, "--server", scene.Server.Address]);

    private static ClientProgram StartOld(CronScene scene, string schedule, string script) => ClientProgram.Start(
        "sh", "-c", """exec "$0" "$@" 2>&1""", Released, "cron", Job, "--schedule", schedule, "--timeout", "2m",
        "--server", scene.Server.Address, "--", "sh", "-c", script);
}

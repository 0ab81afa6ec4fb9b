using System.Diagnostics;
using System.Text.Json.Nodes;
using Quoll.Client;
using Quoll.Interop.Clients;
using Quoll.Interop.Embedded;
using Quoll.Interop.Servers;
using Quoll.Interop.Shell;
using static Quoll.Interop.Jobs.CronScene;

namespace Quoll.Interop.Jobs;

/// <summary>A copy finishes or cancels its run when it is stopped, or loses the lock.</summary>
[Trait("server", "Quoll")]
public sealed class JobStopTests
{
    private const string EndsWithZero = "trap 'echo terminated; exit 0' TERM; sleep 600 & echo child $!; wait";

    [Fact]
    public async Task After_SIGTERM_a_run_keeps_the_lock_and_may_finish()
    {
        await using var scene = await WithOwedRunAsync();
        using var copy = scene.Start("echo begun; read line");
        await copy.ExpectAsync("begun");

        copy.Terminate();
        await UntilLoggedAsync(copy, "Stopping.");
        copy.Terminate();
        await UntilLoggedAsync(copy, "Further signals are ignored");

        Assert.Single(await scene.CandidatesAsync());
        copy.Send("finish");
        await copy.FinishAsync();
        await scene.UntilOutcomeAsync("succeeded");
        Assert.Empty(await scene.CandidatesAsync());
    }

    [Fact]
    public async Task A_signal_to_the_process_group_of_a_copy_leaves_the_run_its_time()
    {
        await using var scene = await WithOwedRunAsync();
        using var copy = StartAsGroup(scene, "trap 'exit 0' TERM; echo begun; read line; echo finished");
        await copy.ExpectAsync("begun");

        CommandRun.Of("sh", "-c", $"kill -s TERM -- -{copy.Pid}").Success();
        await UntilLoggedAsync(copy, "Stopping.");
        copy.Send("finish");

        await copy.ExpectAsync("finished");
        await copy.FinishAsync();
        await scene.UntilOutcomeAsync("succeeded");
    }

    [Fact]
    public async Task A_script_that_signals_its_own_process_group_does_not_stop_its_copy()
    {
        await using var scene = await StartAsync();
        using var copy = StartAsGroup(scene, "trap '' TERM; kill 0; echo ran", "@every_second");

        await copy.ExpectAsync("ran");
        await copy.ExpectAsync("ran");

        await StopAsync(copy);
    }

    [Fact]
    public async Task A_script_that_is_stopped_after_15_seconds_is_interrupted_although_it_exits_with_0()
    {
        await using var scene = await WithOwedRunAsync();
        using var copy = scene.Start(EndsWithZero);
        var child = (await UntilLoggedAsync(copy, "child ")).Split(' ')[1];
        var clock = Stopwatch.StartNew();

        copy.Terminate();
        await copy.ExpectAsync("terminated");

        Assert.True(clock.Elapsed > TimeSpan.FromSeconds(14), $"after {clock.Elapsed}");
        await copy.FinishAsync();
        Assert.Equal("its instance was stopped", (string?)(await scene.UntilOutcomeAsync("interrupted"))["detail"]);
        Assert.False(Directory.Exists($"/proc/{child}"));
    }

    [Fact]
    public async Task A_lost_lock_stops_the_whole_job_and_the_copy_leads_again()
    {
        await using var scene = await WithOwedRunAsync();
        using var copy = scene.Start(EndsWithZero);
        var child = (await UntilLoggedAsync(copy, "child ")).Split(' ')[1];

        await scene.Client.DeleteAsync($"{Job}/leader/{Assert.Single(await scene.CandidatesAsync())}");

        await UntilLoggedAsync(copy, "was interrupted");
        Assert.False(Directory.Exists($"/proc/{child}"));
        await UntilLoggedAsync(copy, "is the leader");
        await scene.UntilOutcomeAsync("interrupted");
        await StopAsync(copy);
    }

    [Theory]
    [InlineData("stopping", "succeeded")]
    [InlineData("cancelled", "interrupted")]
    public async Task An_embedded_server_serves_until_the_run_has_stored_its_outcome(string jobEnds, string outcome)
    {
        await using var server = Application.Standalone(new() { ["Trial__JobEnds"] = jobEnds });
        await server.StartAsync();
        await server.UntilReadyAsync();
        await server.UntilSaidAsync("the job has begun");

        Assert.Equal(0, await server.StopAsync());

        // The plain server runs no job, so it shows what the application has left.
        server.Place = ServerPlace.Loopback;
        await server.StartAsync();
        var (_, printed) = await new QuollShell(server.Address).RunAsync("cron", Job, "-o", "json");
        var job = JsonNode.Parse(printed[0])!;
        Assert.Equal((0, outcome), ((int?)job["copies"], (string?)job["record"]!["last"]!["outcome"]));
        await using var client = await ZooKeeperClient.ConnectAsync(server.Address);
        Assert.Equal("written at the end", (await client.GetAsync("/report")).Text);
    }

    private static ClientProgram StartAsGroup(CronScene scene, string script, string schedule = "@yearly") =>
        ClientProgram.Start(
            "sh", "-c", "exec setsid \"$0\" \"$@\" 2>&1", ServerCommand.QuollProgram, "cron", Job,
            "--schedule", schedule, "--max-delay", "400d", "--timeout", "2m", "--server", scene.Server.Address,
            "--", "sh", "-c", script);
}

using Quoll.Client;
using Quoll.Interop.Clients;
using Quoll.Interop.Servers;
using static Quoll.Interop.Jobs.CronScene;

namespace Quoll.Interop.Jobs;

/// <summary><c>quoll cron</c> names what keeps its job from running, and continues once that is repaired.</summary>
[Trait("server", "Quoll")]
public sealed class CronTroubleTests
{
    [Fact]
    public async Task A_copy_waits_for_its_server_at_the_start_and_in_an_outage()
    {
        await using var scene = await StartAsync();
        string[] line = ["cron", Job, "--schedule", "@every_second", "--timeout", "4s", "--", "echo", "ran"];
        await scene.Server.StopAsync();
        using var copy = scene.Shell.Start(line);
        using var stopped = scene.Shell.Start(line);
        await UntilLoggedAsync(stopped, "its next run is at");
        await StopAsync(stopped);

        for (var outage = 0; outage < 2; outage++)
        {
            Assert.Contains("refused", await UntilLoggedAsync(copy, "Waiting for a server."), StringComparison.Ordinal);
            await scene.Server.StartAsync();
            await UntilLoggedAsync(copy, $"Connected to {scene.Server.Address}");
            await copy.ExpectAsync("ran");
            scene.Server.Kill();
            await UntilLoggedAsync(copy, "Lost the connection");
        }

        await StopAsync(copy);
    }

    [Fact]
    public async Task Rejected_credentials_end_the_copy()
    {
        await using var scene = await StartAsync();
        using var copy = scene.Start("echo ran", "--auth", "unknown:secret");

        Assert.Equal(1, await copy.EndAsync());
        Assert.Contains("credentials", copy.Said[^1], StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_record_of_an_unknown_format_stays_unchanged()
    {
        await using var scene = await StartAsync();
        await scene.Client.PutAsync(RecordPath, """{"format":"quoll-job/2","next":7}""");
        using var copy = scene.Start("echo ran");

        await UntilLoggedAsync(copy, "has the format 'quoll-job/2'");

        Assert.DoesNotContain("ran", copy.Said);
        await scene.Client.SetAsync(RecordPath, Owed, version: 0);
        await copy.ExpectAsync("ran");
    }

    [Fact]
    public async Task No_run_starts_while_the_record_cannot_be_written()
    {
        await using var scene = await WithOwedRunAsync();
        await scene.Shell.DoAsync("setAcl", RecordPath, "world:anyone:ra");
        using var copy = scene.Start("echo ran");

        Assert.Contains(RecordPath, await UntilLoggedAsync(copy, "cannot lead"), StringComparison.Ordinal);

        Assert.DoesNotContain("ran", copy.Said);
        await scene.Client.SetAclAsync(RecordPath, AclEntry.Open);
        await copy.ExpectAsync("ran");
    }

    [Fact]
    public async Task An_exit_code_and_a_vanished_program_are_failures_that_use_the_attempts()
    {
        await using var scene = await WithOwedRunAsync();
        using var folder = new TempDirectory();
        var program = folder.File("report");
        File.CreateSymbolicLink(program, "/bin/sh");
        using var copy = scene.Shell.Start([.. Yearly, "--attempts", "3", "--", program, "-c", "rm \"$0\"; exit 3"]);

        await UntilLoggedAsync(copy, "attempt 1: exit code 3");
        await UntilLoggedAsync(copy, $"attempt 2: {program}: No such file");
        Assert.Equal(2, (int?)(await scene.UntilOutcomeAsync("failed"))["attempt"]);

        File.CreateSymbolicLink(program, "/bin/true");
        Assert.Equal(3, (int?)(await scene.UntilOutcomeAsync("succeeded"))["attempt"]);
    }

    [Fact]
    public async Task A_full_disk_for_the_log_does_not_stop_the_job()
    {
        await using var scene = await WithOwedRunAsync();
        string[] line = [ServerCommand.QuollProgram, .. Yearly, "--server", scene.Server.Address, "--", "true"];
        using var copy = ClientProgram.Start("sh", ["-c", """exec "$0" "$@" 2> /dev/full""", .. line]);

        await scene.UntilOutcomeAsync("succeeded");
        await StopAsync(copy);
    }

    [Fact]
    public async Task Containers_above_a_job_last_as_long_as_its_record()
    {
        await using var scene = await StartAsync("znode.container.checkIntervalMs=50");
        using var copy = scene.Start("true", "--containers-below", "/jobs");
        await UntilAsync("a record", async () => await scene.Client.ExistsAsync(RecordPath) is not null);
        await StopAsync(copy);

        await UntilAsync("no election", async () => await scene.Client.ExistsAsync($"{Job}/leader") is null);
        await scene.Client.DeleteAsync(RecordPath);
        await UntilAsync("no job", async () => (await scene.Client.GetChildrenAsync("/jobs")).Names is []);
    }

    [Fact]
    public async Task After_a_restore_the_latest_time_runs_again_unless_the_record_is_deleted()
    {
        await using var scene = await WithOwedRunAsync();
        using var backups = new TempDirectory();
        await scene.Shell.DoAsync("backup", backups.Path, "--data", scene.Server.ConfigFile);
        for (var round = 0; round < 2; round++)
        {
            using var copy = scene.Start("echo $QUOLL_DUE");
            await copy.ExpectAsync(Due);
            await StopAsync(copy);
            await scene.Server.StopAsync();
            Directory.Delete(scene.Server.VersionDirectory, recursive: true);
            await scene.Shell.DoAsync("restore", backups.Path, "--to", scene.Server.DataDirectory);
            await scene.Server.StartAsync();
        }

        await scene.Shell.DoAsync("delete", RecordPath);
        using var last = scene.Start("echo $QUOLL_DUE");
        await UntilAsync("a new record", async () => (await scene.Shell.RunAsync("cron", Job)).Code == 0);
        await StopAsync(last);

        Assert.DoesNotContain(Due, last.Said);
        Assert.Equal(
            $$"""{"format":"quoll-job/1","schedule":"@yearly","timeZone":"UTC","next":"{{DateTime.UtcNow.Year + 1}}"""
            + """-01-01T00:00:00Z"}""",
            Assert.Single(await scene.Shell.DoAsync("get", RecordPath)));
    }

    private static Task UntilAsync(string what, Func<Task<bool>> holds) => Deadline.UntilAsync(Patience, what, holds);
}

using Quoll.Interop.Clients;
using Quoll.Interop.Servers;
using static Quoll.Interop.Jobs.CronScene;

namespace Quoll.Interop.Jobs;

/// <summary><c>quoll cron</c> checks its command line, and passes the time and the token to its program.</summary>
[Trait("server", "Quoll")]
public sealed class CronStartTests
{
    private const string Berlin = "/usr/share/zoneinfo/Europe/Berlin";

    [Fact]
    public async Task The_program_gets_its_time_and_token_and_the_copy_leaves_at_SIGTERM()
    {
        await using var scene = await WithOwedRunAsync();
        using var copy = scene.Start("""echo "ran $QUOLL_DUE $QUOLL_FENCING_TOKEN $PPID" """);

        var last = await scene.UntilOutcomeAsync("succeeded");

        await copy.ExpectAsync($"ran {Due} {last["token"]} {copy.Pid}");
        Assert.Equal(Due, (string?)last["due"]);
        Assert.Matches($"^{Job} +@yearly +UTC +1 .* succeeded ", (await scene.Shell.DoAsync("cron", "/jobs"))[1]);
        await StopAsync(copy);
        Assert.Empty(await scene.CandidatesAsync());
    }

    [Fact]
    public async Task A_wrong_command_line_exits_with_2_names_the_cause_and_writes_nothing()
    {
        (string Cause, string[] Words)[] mistakes =
        [
            ("three letters", ["--schedule", "0 9 * * Monday", "--", "true"]),
            ("below 60", ["--schedule", "*/60 * * * *", "--", "true"]),
            ("'*/5 * * * *'", ["--schedule", "@every 5m", "--", "true"]),
            ("five fields", ["--schedule", "30 2 * *", "--", "true"]),
            ("'0 0 9 ? * MON-FRI' for Quartz", ["--schedule", "0 0 9 ? * 2-6", "--", "true"]),
            ("--run-timeout must", ["--schedule", "@daily", "--run-timeout", "0", "--", "true"]),
            ("either --pause or --resume", ["--pause", "--resume"]),
            ("--resume takes only", ["--resume", "--attempts", "2"]),
            ("--run-now takes only", ["--run-now", "--", "true"]),
            ("H for a random value", ["--schedule", "H 2 * * *", "--", "true"]),
            ("never run", ["--schedule", "0 0 30 2 *", "--", "true"]),
            ("both the day of month", ["--schedule", "0 0 1 * MON", "--", "true"]),
            ("'Mars/Olympus' was not found", ["--schedule", "@daily", "--time-zone", "Mars/Olympus", "--", "true"]),
            ("--max-delay must", ["--schedule", "@daily", "--max-delay", "0", "--", "true"]),
            ("--attempts must", ["--schedule", "@daily", "--attempts", "0", "--", "true"]),
            ("--containers-below: ", ["--schedule", "@daily", "--containers-below", "jobs", "--", "true"]),
            ("--schedule needs a program", ["--schedule", "@daily", "--"]),
            ("--attempts needs a program", ["--attempts", "1"]),
            ("needs a schedule", ["--", "true"]),
            ("no-such-report: Not found on the PATH", ["--schedule", "@daily", "--", "no-such-report"]),
            ("./no-such-report: No such file", ["--schedule", "@daily", "--", "./no-such-report"]),
            ("/etc/passwd: Not an executable", ["--schedule", "@daily", "--", "/etc/passwd"]),
            ("/etc: Not an executable", ["--schedule", "@daily", "--", "/etc"]),
        ];
        await using var scene = await StartAsync();

        foreach (var (cause, words) in mistakes)
        {
            var (code, printed) = await scene.Shell.RunAsync(["cron", Job, .. words]);
            Assert.Contains(cause, Assert.Single(printed), StringComparison.Ordinal);
            Assert.Equal(2, code);
        }

        Assert.Null(await scene.Client.ExistsAsync("/jobs"));
    }

    // 0L is the last Sunday of a month, on which Europe changes its clocks.
    [Theory]
    [InlineData("30 2 * 3 0L", "Europe/Berlin", @"-03-\d\d 03:00:00 \+02:00")]
    [InlineData("30 2 * 10 0L", "Europe/Berlin", @"-10-\d\d 02:30:00 \+02:00")]
    [InlineData("30 1 * 3 0L", "Europe/Dublin", @"-03-\d\d 02:00:00 \+01:00")]
    [InlineData("0 9 * * MON#1", "Asia/Kolkata", @"-0[1-7] 09:00:00 \+05:30")]
    public async Task A_copy_logs_its_next_run_in_its_zone(string schedule, string zone, string next)
    {
        Prerequisites.Require(Berlin);
        await using var scene = await StartAsync();
        using var copy = scene.Shell.Start("cron", Job, "--schedule", schedule, "--time-zone", zone, "--", "true");

        Assert.Matches($@"its next run is at .*{next} \({zone}\)$", await copy.NextLineAsync("its first line"));
        await StopAsync(copy);
    }

    [Theory]
    [InlineData("1h", "session timeout of 1 hour, but the server grants only 2 minutes.*--run-timeout")]
    [InlineData("2m", null)]
    public async Task An_instance_warns_if_the_server_grants_a_shorter_session(string timeout, string? warning)
    {
        await using var scene = await StartAsync();
        using var copy = scene.Shell.Start("cron", Job, "--schedule", "@yearly", "--timeout", timeout, "--", "true");
        await UntilLoggedAsync(copy, "Connected to");

        var warnings = (await StopAsync(copy)).Where(line => line.Contains("maxSessionTimeout")).ToList();

        Assert.Equal(warning is null ? 0 : 1, warnings.Count);
        Assert.All(warnings, line => Assert.Matches(warning!, line));
    }

    [Fact]
    public async Task A_folder_on_the_PATH_does_not_hide_the_program()
    {
        await using var scene = await WithOwedRunAsync();
        using var first = new TempDirectory();
        Directory.CreateDirectory(first.File("echo"));
        string[] line = [$"PATH={first.Path}:/usr/bin:/bin", ServerCommand.QuollProgram, .. Yearly];

        using var copy = ClientProgram.Start("env", [.. line, "--server", scene.Server.Address, "--", "echo", "ran"]);

        await copy.ExpectAsync("ran");
        await StopAsync(copy);
    }

    [Fact]
    public async Task Without_tzdata_only_UTC_works()
    {
        await using var scene = await WithOwedRunAsync();
        using var empty = new TempDirectory();
        string[] line =
            [$"TZDIR={empty.Path}", ServerCommand.QuollProgram, .. Yearly, "--server", scene.Server.Address];

        var refused = CommandRun.Of("env", [.. line, "--time-zone", "Europe/Berlin", "--", "true"]);
        using var copy = ClientProgram.Start("env", [.. line, "--", "echo", "ran"]);

        Assert.Equal(2, refused.ExitCode);
        Assert.Contains("install the package tzdata", refused.Errors, StringComparison.Ordinal);
        await copy.ExpectAsync("ran");
        Assert.Equal(["ran"], await StopAsync(copy));
    }
}

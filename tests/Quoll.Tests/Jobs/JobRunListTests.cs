using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Quoll.Client;
using Quoll.Jobs;
using static Quoll.Tests.Jobs.JobScene;

namespace Quoll.Tests.Jobs;

/// <summary>The list of a job's recent runs.</summary>
public sealed class JobRunListTests
{
    private const string Listed = """["2027-02-03T02:30:00Z",1,"web1:412","2027-02-03T02:30:00Z",5]""";

    [Fact]
    public async Task The_stored_record_with_a_list_is_read_whole_and_its_entries_are_written_alike()
    {
        await using var scene = await StartAsync();
        var stored = await File.ReadAllBytesAsync(Repository.FullPath("tests/released/job-record-1-runs.json"));
        await scene.Admin.PutAsync(RecordPath, stored);

        Assert.Equal(
            [
                "02-04 #2 web1:412 01:30:12.004 13.246 succeeded",
                "02-04 #1 web2:977 01:30:00.003 2.001 failed InvalidOperationException: Could not close the books "
                    + "---> IOException: Connection refused after a gap",
                "01-20 #1 web2:977 01:30:00.005  interrupted its copy was stopped",
                "01-19 #0 web1:388   missed no copy could start it in time after a gap",
            ],
            (await scene.Control.GetRunsAsync()).Select(Describe));
        Assert.True(JsonNode.DeepEquals(JsonNode.Parse(stored), JsonNode.Parse(JobRecord.Read(stored).ToBytes())));
        scene.Start("a");
        scene.AdvanceTo("02:30:01");
        Assert.EndsWith(JobRecord.Read(stored).Runs![1..], (await scene.RecordAsync()).Runs, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Each_attempt_is_listed_with_its_instance_and_only_an_ended_one_has_a_duration()
    {
        await using var scene = await StartAsync();
        await scene.StoreAsync(At("02:30").AddDays(-1));
        var options = new JobOptions { Attempts = 3, StopTimeout = TimeSpan.Zero };
        var stopped = scene.Start("a", work: scene.Takes(60), options: options);
        scene.Start("b", work: Fail, options: options);
        scene.Start("c", work: scene.Takes(7), options: options);
        scene.AdvanceTo("02:30:05");
        stopped.Stop();

        scene.AdvanceTo("02:30:26");
        Assert.Equal("02-05 #3 c 02:30:25.000  running", Describe((await scene.Control.GetRunsAsync())[0]));
        scene.AdvanceTo("02:31:00");

        Assert.Equal(
            [
                "02-05 #3 c 02:30:25.000 7 succeeded",
                "02-05 #2 b 02:30:15.000 0 failed exit code 3",
                "02-05 #1 a 02:30:00.000  interrupted its instance was stopped",
                "02-04 #0 a   missed no instance could start it in time",
            ],
            (await scene.Control.GetRunsAsync()).Select(Describe));
    }

    [Fact]
    public async Task The_list_keeps_ten_runs_and_five_failures_and_marks_what_it_drops()
    {
        await using var scene = await StartAsync();
        int[] failing = [30, 31, 33, 34, 36, 38, 45];
        scene.Start("a", EachMinute, (run, _, _) =>
            Task.FromResult(JobResult.OfExitCode(failing.Contains(run.Due.Minute) ? 3 : 0)));

        scene.AdvanceTo("02:50:30");

        Assert.Equal("50 49 48 47 46 45 44 43 42 41 - 38 - 36 - 34 33 -", await MinutesAsync(scene));
    }

    [Theory]
    [InlineData("x")]
    [InlineData("帳")]
    [InlineData("😀")]
    [InlineData("\"<\n")]
    public async Task The_last_failure_and_its_cause_outlive_many_successes_in_a_record_of_4_KB(string letter)
    {
        await using var scene = await StartAsync();
        var text = string.Concat(Enumerable.Repeat(letter, 2000));
        scene.Start("a", EachMinute, (run, _, _) => run.Due > At("02:36")
            ? Task.FromResult(JobResult.Succeeded)
            : throw new InvalidOperationException(text, new TimeoutException($"at {run.Due:HH:mm} {text}")));

        for (var minute = 30; minute < 60; minute++)
        {
            scene.AdvanceTo($"02:{minute}:30");
            Assert.InRange((await scene.Admin.GetAsync(RecordPath)).Data.Length, 1, 4096);
        }

        var runs = await scene.Control.GetRunsAsync();
        Assert.Equal(30, scene.Starts.Count);
        Assert.All(runs.Take(10), run => Assert.Equal("succeeded", run.Outcome));
        Assert.Contains("TimeoutException: at 02:36", runs[10].Detail, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_longer_list_is_read_whole_and_outlives_a_pause_and_the_next_run_shortens_it()
    {
        await using var scene = await StartAsync();
        var detail = new string('x', 330);
        var entries = Enumerable.Range(10, 10).Reverse()
            .Select(minute => $"""["2027-02-05T02:{minute}:00Z",1,"web1:412",null,5,"failed","{detail}"]""");
        var list = $"[{string.Join(',', entries)},{Listed}]";
        var last = new JobRun { Due = At("02:19"), Attempt = 1, Outcome = JobOutcome.Failed, Detail = detail };
        var record = new JobRecord { Schedule = Daily, TimeZone = "UTC", Next = At("02:30"), Last = last, Runs = list };
        Assert.InRange(record.ToBytes().Length, 4097, 4096 + list.Length);
        await scene.Admin.PutAsync(RecordPath, record.ToBytes());

        await scene.Control.PauseAsync();
        await scene.Control.ResumeAsync();
        scene.Start("a");

        Assert.Equal("19 18 17 16 15 14 13 12 11 10 30", await MinutesAsync(scene));
        Assert.Equal(list, (await scene.RecordAsync()).Runs);
        scene.AdvanceTo("02:30:01");
        Assert.StartsWith("30 19 18 17 16 15 ", await MinutesAsync(scene), StringComparison.Ordinal);
        Assert.InRange((await scene.Admin.GetAsync(RecordPath)).Data.Length, 1, 4096);
    }

    [Fact]
    public async Task Times_that_a_pause_skips_have_no_entry_and_no_gap()
    {
        await using var scene = await StartAsync();
        scene.Start("a", EachMinute);
        scene.AdvanceTo("02:30:30");
        await scene.Control.PauseAsync();
        scene.AdvanceTo("02:32:30");
        await scene.Control.ResumeAsync();

        scene.AdvanceTo("02:33:30");

        Assert.Equal("33 30", await MinutesAsync(scene));
    }

    // Such a version replaces the last run, and preserves the list as an unknown field.
    [Fact]
    public async Task A_gap_follows_the_last_run_of_a_version_without_a_list()
    {
        await using var scene = await StartAsync();
        var first = new JobRun { Due = At("02:20"), Attempt = 1, Started = At("02:20"), Outcome = JobOutcome.Running };
        var last = first with { Due = At("02:29"), Started = At("02:29"), Outcome = JobOutcome.Succeeded };
        var record = new JobRecord { Schedule = EachMinute, TimeZone = "UTC", Next = At("02:30"), Last = last };
        var list = JobRunList.After(null, record with { Last = first });
        await scene.Admin.PutAsync(RecordPath, (record with { Runs = list }).ToBytes());
        Assert.Equal("29 - 20", await MinutesAsync(scene));

        scene.Start("a", EachMinute);
        scene.AdvanceTo("02:31:30");

        Assert.Equal("31 30 29 - 20", await MinutesAsync(scene));
        Assert.Equal("interrupted", (await scene.Control.GetRunsAsync())[^1].Outcome);
    }

    // The record is stored in Latin-1, so that an é is invalid UTF-8.
    [Theory]
    [InlineData("5", "30")]
    [InlineData("null", "30")]
    [InlineData("\"é\"", "30")]
    [InlineData("""{"a":1,"a":2}""", "30")]
    [InlineData("""[1,[],{},"x",[1,2,3,4,5],["never",1,null,null,null]]""", "30")]
    [InlineData("""[["2027-02-04T02:10:00Z",1,"Jérôme",null,null]]""", "30 10")]
    [InlineData("""[["2027-02-04T02:10:00Z",1,"a",null,5,"failed","why",{"later":1}]]""", "30 10")]
    [InlineData("[" + Listed + """,["2027-02-02T02:10:00Z",1e99,null,null,null],""" + Listed + "]", "30 30 - 30")]
    [InlineData("[" + Listed + """,["2027-02-02T02:10:00Z",1,null,null,9223372036854775807]]""", "30 30 -")]
    [InlineData("[" + Listed + """,["2027-02-02T02:10:00Z",1,null,null,1e999]]""", "30 30 -")]
    [InlineData("[" + Listed + """,["2027-02-02T02:10:00Z",1,"\ud83d",null,null]]""", "30 30 -")]
    [InlineData("[" + Listed + """,["2027-02-02T02:10:00Z",1,{"a":1,"a":2},[],null]]""", "30 30 -")]
    public async Task A_damaged_list_stops_neither_a_pause_nor_a_run(string list, string minutes)
    {
        await using var scene = await StartAsync();
        await scene.Admin.PutAsync(RecordPath, Encoding.Latin1.GetBytes($$"""
            {"format":"quoll-job/1","schedule":"@daily","timeZone":"UTC","next":"2027-02-05T02:30:00Z","runs":{{list}}}
            """));
        await scene.Control.PauseAsync();
        await scene.Control.ResumeAsync();

        scene.Start("a");
        scene.AdvanceTo("02:30:01");

        Assert.Equal(["a: 02:30 #1 at 02:30:00"], scene.Starts);
        Assert.Equal(minutes, await MinutesAsync(scene));
    }

    [Theory]
    [InlineData("02:30:30", true)]
    [InlineData("02:31:30", false)]
    public async Task Removing_the_list_clears_a_failure_only_after_a_later_run(string removedAt, bool stays)
    {
        await using var scene = await StartAsync();
        scene.Start("a", EachMinute, (run, _, _) =>
            Task.FromResult(JobResult.OfExitCode(run.Due.Minute == 30 ? 3 : 0)));
        scene.AdvanceTo(removedAt);

        await scene.Admin.SetAsync(RecordPath, (await scene.RecordAsync() with { Runs = null }).ToBytes());
        scene.AdvanceTo("02:32:30");

        Assert.Equal(stays ? "32 31 30 -" : "32 31 -", await MinutesAsync(scene));
    }

    [Fact]
    public async Task A_leader_puts_its_list_back_into_a_deleted_record()
    {
        await using var scene = await StartAsync();
        scene.Start("a", EachMinute);
        scene.AdvanceTo("02:31:30");

        await scene.Admin.DeleteAsync(RecordPath);
        scene.AdvanceTo("02:32:30");

        Assert.Equal("32 31 30", await MinutesAsync(scene));
    }

    // Programs return the status from routes that anybody can call.
    [Fact]
    public async Task The_status_shows_no_host_and_no_message()
    {
        await using var scene = await StartAsync();
        scene.Start("secret-host", work: (_, _, _) => throw new IOException("secret message"));
        scene.AdvanceTo("02:30:01");

        var published = JsonSerializer.Serialize(await scene.Control.GetStatusAsync());

        Assert.Contains("\"Failures\":1", published, StringComparison.Ordinal);
        Assert.DoesNotContain("secret", published, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_job_without_a_readable_record_has_no_list()
    {
        await using var scene = await StartAsync();
        await Assert.ThrowsAsync<InvalidOperationException>(() => scene.Control.GetRunsAsync());
        await scene.Admin.PutAsync(RecordPath, """{"format":"quoll-job/2"}""");
        await Assert.ThrowsAsync<InvalidOperationException>(() => scene.Control.GetRunsAsync());

        await scene.StoreAsync(At("02:30"));

        Assert.Empty(await scene.Control.GetRunsAsync());
    }

    private static string Describe(JobRunInfo run) =>
        FormattableString.Invariant(
            $"{run.Due:MM-dd} #{run.Attempt} {run.By} {run.Started:HH:mm:ss.fff} {run.Duration?.TotalSeconds} ")
        + $"{run.Outcome} {run.Detail}".TrimEnd() + (run.IsAfterGap ? " after a gap" : "");

    // The minute of each run, and a dash for each gap.
    private static async Task<string> MinutesAsync(JobScene scene) => string.Join(
        ' ', (await scene.Control.GetRunsAsync()).Select(run => $"{run.Due:mm}{(run.IsAfterGap ? " -" : "")}"));
}

using System.Text.Json.Nodes;
using Microsoft.Extensions.Logging;
using Quoll.Client;
using Quoll.Jobs;
using Quoll.Protocol;
using static Quoll.Tests.Jobs.JobScene;

namespace Quoll.Tests.Jobs;

/// <summary>The format of a job's record, and the job's znodes.</summary>
public sealed class JobRecordTests
{
    private const string Head = """ "format":"quoll-job/1","schedule":"30 2 * * *","timeZone":"UTC" """;
    private const string Next = """ "next":"2027-02-05T02:30:00Z" """;

    [Fact]
    public void The_stored_record_of_format_1_is_read_whole_and_written_alike()
    {
        var stored = File.ReadAllBytes(Repository.FullPath("tests/released/job-record-1.json"));
        var due = At("01:30").AddDays(-1);

        var record = JobRecord.Read(stored);

        var last = new JobRun
        {
            Due = due,
            Attempt = 2,
            By = "web1:412",
            Token = 9_007_199_254_740_993,
            Started = due.AddMilliseconds(12_004),
            Ended = due.AddMilliseconds(13_250),
            Outcome = JobOutcome.Failed,
            Detail = "exit code 3",
        };
        var expected = new JobRecord { Schedule = Daily, TimeZone = "Europe/Berlin", Next = At("01:30"), Last = last };
        Assert.Equal(expected with { LastSuccess = due.AddDays(-1) }, record);
        Assert.True(JsonNode.DeepEquals(JsonNode.Parse(stored), JsonNode.Parse(record.ToBytes())));
    }

    // Version 0.2.1724 writes no failuresBefore, and reads no other format than quoll-job/1.
    [Theory]
    [InlineData("succeeded", 0)]
    [InlineData("running", 0)]
    [InlineData("failed", 1)]
    public async Task A_record_without_a_count_of_failures_counts_its_last_run_and_a_pause_changes_only_its_format(
        string outcome, int failures)
    {
        await using var scene = await StartAsync();
        var stored = JsonNode.Parse($$"""
            { {{Head}}, {{Next}},
              "last":{"due":"2027-02-04T02:30:00Z","attempt":1,"token":"7","outcome":"{{outcome}}"} }
            """)!;
        await scene.Admin.PutAsync(RecordPath, stored.ToJsonString());
        await scene.Admin.PutAsync($"{JobScene.Path}/leader/_c_1-latch-0000000001", "");

        Assert.Equal(failures, (await scene.Control.PauseAsync()).Failures);
        var paused = JsonNode.Parse((await scene.Admin.GetAsync(RecordPath)).Data)!;
        await scene.Control.ResumeAsync();

        Assert.True(JsonNode.DeepEquals(stored, JsonNode.Parse((await scene.Admin.GetAsync(RecordPath)).Data)));
        stored["format"] = "quoll-job/1-paused";
        Assert.True(JsonNode.DeepEquals(stored, paused));
    }

    [Theory]
    [InlineData("running")]
    [InlineData("succeeded")]
    [InlineData("failed")]
    [InlineData("interrupted")]
    [InlineData("missed")]
    public void Each_outcome_keeps_its_stored_name(string name)
    {
        var last = new JobRun { Due = At("02:30"), Attempt = 1, Outcome = Enum.Parse<JobOutcome>(name, true) };
        var stored = new JobRecord { Schedule = Daily, TimeZone = "UTC", Next = At("02:31"), Last = last }.ToBytes();

        Assert.Equal(name, (string?)JsonNode.Parse(stored)!["last"]!["outcome"]);
        Assert.Equal(last, JobRecord.Read(stored).Last);
    }

    [Fact]
    public async Task Unknown_fields_stay_as_long_as_the_record_or_the_run_that_has_them()
    {
        await using var scene = await StartAsync();
        await scene.Admin.PutAsync(RecordPath, $$"""
            { {{Head}}, {{Next}}, "owner":{"team":["a",null]},
              "last":{"due":"2027-02-04T02:30:00Z","attempt":1,"outcome":"running","trace":7} }
            """);

        scene.Start("a");
        var settled = JsonNode.Parse((await scene.Admin.GetAsync(RecordPath)).Data)!["last"]!;
        scene.AdvanceTo("02:30:01");
        var later = JsonNode.Parse((await scene.Admin.GetAsync(RecordPath)).Data)!;

        Assert.Equal(("interrupted", 7), ((string)settled["outcome"]!, (int)settled["trace"]!));
        Assert.Equal("""{"team":["a",null]}""", later["owner"]!.ToJsonString());
        Assert.Equal("succeeded", (string?)later["last"]!["outcome"]);
        Assert.Null(later["last"]!["trace"]);
    }

    [Theory]
    [InlineData("""{"format":"quoll-job/2","next":[1]}""", "'quoll-job/2'")]
    [InlineData("", "unreadable")]
    [InlineData("null", "unreadable")]
    [InlineData("[]", "unreadable")]
    [InlineData("""{"format":1}""", "unreadable")]
    [InlineData("""{"schedule":"30 2 * * *","timeZone":"UTC",""" + Next + "}", "lacks its format")]
    [InlineData("{" + Head + "}", "next")]
    [InlineData("{" + Head + ""","next":"soon"}""", "next")]
    [InlineData("{" + Head + "," + Next + ""","last":{"outcome":"paused"}}""", "outcome")]
    public async Task A_copy_leaves_a_record_that_it_cannot_read_and_goes_on_once_that_is_gone(string data, string why)
    {
        await using var scene = await StartAsync();
        var stored = await scene.Admin.PutAsync(RecordPath, data);

        var copy = scene.Start("a", EachMinute);
        scene.AdvanceTo("02:30:15");

        Assert.Equal(3, copy.Logged(why).Count(line => line.Level == LogLevel.Error));
        Assert.Equal(stored, await scene.Admin.ExistsAsync(RecordPath));
        Assert.Null(await scene.LeaderAsync());
        await scene.Admin.DeleteAsync(RecordPath);
        scene.AdvanceTo("02:31:01");
        Assert.Equal(["a: 02:31 #1 at 02:31:00"], scene.Starts);
    }

    [Theory]
    [InlineData("/jobs/report")]
    [InlineData("/jobs/report/leader")]
    [InlineData("/jobs/report/record")]
    public async Task A_copy_that_may_not_write_starts_nothing_and_runs_the_owed_time_when_it_may(string denied)
    {
        await using var scene = await StartAsync();
        await scene.StoreAsync(At("02:30"));
        await scene.Admin.TryCreateAsync(denied);
        await scene.Admin.SetAclAsync(denied, [new(Permissions.Read | Permissions.Admin, "world", "anyone")]);

        var copy = scene.Start("a");
        scene.AdvanceTo("02:30:25");

        Assert.Empty(scene.Starts);
        Assert.InRange(copy.Logged("cannot lead").Count(), 3, 4);
        Assert.NotEmpty(copy.Logged("cannot lead").Intersect(copy.Logged(denied)));
        await scene.Admin.SetAclAsync(denied, AclEntry.Open);
        scene.AdvanceTo("02:30:31");
        Assert.Equal(["a: 02:30 #1 at 02:30:30"], scene.Starts);
    }

    [Fact]
    public async Task The_record_outlasts_all_copies_where_ancestors_are_containers()
    {
        await using var scene = await StartAsync();
        var copy = scene.Start("a", configure: options => options with { ContainersBelow = ["/"] });
        copy.Stop();

        // The leader reads the server's clock by a write to this path, which therefore stays.
        await scene.Admin.DeleteRecursiveAsync($"{JobScene.Path}/leader");
        scene.AdvanceTo("02:35:00");

        Assert.Equal(["record"], (await scene.Admin.GetChildrenAsync(JobScene.Path)).Names);
        scene.Start("b");
        Assert.Equal(["b: 02:30 #1 at 02:35:00"], scene.Starts);
    }
}

using Quoll.Client;
using Quoll.Protocol;

namespace Quoll.Tests.Admin;

/// <summary>The list of jobs, queues and partition groups, when a status cannot be read in full.</summary>
public sealed class WorkReaderTests : ApiScratch
{
    [Theory]
    [InlineData("members", "0-99999")]
    [InlineData("reports", "0-99999")]
    [InlineData("reports", "\n0-99999")]
    public async Task A_group_that_names_too_many_partitions_is_refused_alone(string folder, string data)
    {
        await CreateAsync("1\n", "/large/assignment");
        await CreateAsync(data, Enumerable.Range(0, 6).Select(number => $"/large/{folder}/{number}-a"));

        await AssertRefusedAloneAsync("more than 500000 partitions");
    }

    [Theory]
    [InlineData("members")]
    [InlineData("reports")]
    public async Task A_group_with_too_much_data_is_refused_alone(string folder)
    {
        await CreateAsync("1\n", "/large/assignment");
        await CreateAsync(new('x', 1_000_000), Enumerable.Range(0, 17).Select(number => $"/large/{folder}/{number}-a"));

        await AssertRefusedAloneAsync("exceed 16 MB");
    }

    [Fact]
    public async Task A_queue_with_too_much_data_is_refused_alone()
    {
        string[] items = [.. Enumerable.Range(0, 17).Select(number => $"entry-100-{number:d10}")];
        await CreateAsync("", items.Select(item => $"/large/entries/{item}"));
        await CreateAsync(new('x', 1_000_000), items.Select(item => $"/large/taken/{item}"));

        await AssertRefusedAloneAsync("exceed 16 MB");
    }

    [Fact]
    public async Task The_largest_group_is_read_although_all_its_partitions_fail_and_are_stuck()
    {
        await CreateAsync("100000\n0-99999 1-a\n", "/group/assignment");
        await CreateAsync("0-99999", "/group/members/1-a");
        await CreateAsync("0-99999\n0-99999\nNo route", "/group/reports/1-a");

        Assert.Equal("0-99999", (string?)(await GetAsync("work/group"))["partitions"]!["stuck"]);
    }

    [Fact]
    public async Task A_job_whose_instances_are_hidden_is_listed_without_their_number()
    {
        const string Record = """
            {"format":"quoll-job/1","schedule":"@daily","timeZone":"UTC","next":"2999-01-01T00:00:00Z"}
            """;
        await CreateAsync(Record, "/job/record");
        await Ann.PutAsync("/job/leader", "", [new AclEntry(Permissions.All, "digest", "bob:aGFzaA==")]);

        var work = Assert.Single((await GetAsync("find-work"))["work"]!.AsArray())!;

        Assert.Empty(work["alerts"]!.AsArray());
        Assert.Null(work["job"]!["instances"]);
    }

    [Fact]
    public async Task A_service_is_listed_by_its_instances_and_after_the_last_one_has_gone()
    {
        const string Instance = """{"name":"a","id":"1","address":"h","port":80,"registrationTimeUTC":1}""";
        var container = new CreateOptions { Mode = CreateMode.Container, CreatesParents = true };
        await Ann.CreateAsync("/services/b", "", container);
        await CreateAsync(Instance, "/registry/a/1", "/services/b/1", "/services/plain/1");
        await CreateAsync("""{"serviceType":"ClusterIP"}""", "/registry/a/note", "/config/billing");
        await Ann.DeleteAsync("/services/b/1");
        await Ann.DeleteAsync("/services/plain/1");

        var list = (await GetAsync("find-work"))["work"]!.AsArray();

        Assert.Equal(["/registry/a", "/services/b"], list.Select(work => (string?)work!["path"]));
        Assert.Equal("1 serving", (string?)list[0]!["service"]!["states"]);
        Assert.Equal("noInstances", (string?)list[1]!["alerts"]![0]!["name"]);
        Assert.Equal("h:80", (string?)(await GetAsync("work/registry/a"))["instances"]![0]!["address"]);
    }

    [Fact]
    public async Task Services_beyond_the_limit_hide_no_queue()
    {
        await CreateAsync("""{"name":"a","id":"1","registrationTimeUTC":1}""", "/a/1", "/b/1");
        await CreateAsync("", "/mail/entries", "/mail/taken");
        await CreateAsync("""{"name":"a","id":"1","registrationTimeUTC":1}""", "/y/1", "/z/1");

        var list = await GetAsync("find-work?limit=1");

        Assert.True((bool)list["more"]!);
        Assert.Equal(["queue", "service"], list["work"]!.AsArray().Select(work => (string?)work!["kind"]).Order());
    }

    private async Task AssertRefusedAloneAsync(string reason)
    {
        await CreateAsync("", "/mail/entries", "/mail/taken");

        var refusal = await GetAsync("work/large", status: 503);
        var list = (await GetAsync("find-work"))["work"]!;

        Assert.Contains(reason, refusal.ToJsonString(), StringComparison.Ordinal);
        Assert.Contains(reason, (string?)list[0]!["alerts"]![0]!["text"], StringComparison.Ordinal);
        Assert.Equal(0, (int)list[1]!["queue"]!["count"]!);
    }
}

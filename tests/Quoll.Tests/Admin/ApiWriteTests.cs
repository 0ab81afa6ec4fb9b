using System.Net.Http.Headers;
using Quoll.Client;
using Quoll.Protocol;

namespace Quoll.Tests.Admin;

/// <summary>The ACLs of the znodes that the HTTP API creates, and its refusals.</summary>
public sealed class ApiWriteTests : ApiScratch
{
    private static readonly object Add = new { action = "add", data = "aGk=" };

    [Fact]
    public async Task An_added_item_and_a_retried_dead_letter_are_as_closed_as_their_queue()
    {
        await CreateAsync("", "/closed/entries", "/closed/taken", "/closed/dead/entries/entry-100-0000000003");

        await PostAsync("queues/closed", Add);
        await PostAsync("queues/closed", new { action = "retry-dead" });

        var items = (await Ann.GetChildrenAsync("/closed/entries")).Names;
        Assert.Equal(2, (await Ann.GetAsync("/closed/entries")).Stat.NumChildren);
        foreach (var item in items)
            Assert.Equal(await AclOfAsync("/closed"), await AclOfAsync($"/closed/entries/{item}"));
    }

    [Fact]
    public async Task A_closed_queue_is_paused_and_resumed()
    {
        await CreateAsync("", "/closed/entries/entry-100-0000000003", "/closed/taken");

        await PostAsync("queues/closed", new { action = "pause" });
        var (work, acl) = (await GetAsync("work/closed"), await AclOfAsync("/closed/taken/paused"));
        await PostAsync("queues/closed", new { action = "resume" });

        Assert.Equal(await AclOfAsync("/closed"), acl);
        Assert.Equal((true, 0), ((bool)work["queue"]!["isPaused"]!, (int)work["queue"]!["inWork"]!));
        Assert.Equal("entry-100-0000000003", (string?)work["untried"]![0]!["name"]);
        Assert.Empty((await GetAsync("work/closed"))["alerts"]!.AsArray());
    }

    [Fact]
    public async Task A_dead_letter_is_retried_by_its_path_but_only_at_its_queue()
    {
        const string Letter = "/mail/dead/entries/entry-100-0000000003";
        await CreateAsync("", "/mail/entries", "/mail/taken", "/mail/dead/taken", Letter);
        var retry = new { action = "retry", item = Letter };
        Assert.Single((await GetAsync("work/mail"))["deadLetters"]!.AsArray());
        Assert.Equal("/mail", (string?)(await GetAsync("work/mail/dead"))["deadLettersOf"]);

        var refusal = await PostAsync("queues/mail/dead", retry, status: 400);
        await PostAsync("queues/mail", retry);

        Assert.Contains("dead letters of /mail.", refusal.ToJsonString(), StringComparison.Ordinal);
        Assert.Single((await Ann.GetChildrenAsync("/mail/entries")).Names);
    }

    [Fact]
    public async Task A_new_znode_is_as_closed_as_its_parent_unless_the_request_names_an_acl()
    {
        object[] open = [new { scheme = "world", id = "anyone", permissions = "cdrwa" }];

        await PostAsync("znodes/closed/plain", new { });
        await PostAsync("znodes/closed/named", new { acl = open });
        await PostAsync("znodes/top", new { });

        Assert.Equal(await AclOfAsync("/closed"), await AclOfAsync("/closed/plain"));
        Assert.Equal(AclEntry.Open, await AclOfAsync("/closed/named"));
        Assert.Equal(AclEntry.Open, await AclOfAsync("/top"));
    }

    [Fact]
    public async Task An_imported_znode_is_as_closed_as_its_parent_unless_the_file_has_an_acl_above_it()
    {
        const string Parent = """{"path":"","data":"","acl":"auth::cdrwa"}""";
        var json = new MediaTypeHeaderValue("application/json");
        using var plain = new StringContent("""{"path":"","data":"secret"}""", json);
        using var mixed = new StringContent(Parent + "\n" + """{"path":"/public","data":""}""", json);
        using var whole = new StringContent(Parent + "\n" + """{"path":"/closed/public","data":""}""", json);

        await PostAsync("import/closed/plain?existing=skip", plain);
        await PostAsync("import/closed/mixed?existing=skip", mixed);
        await PostAsync("import/?existing=skip", whole);

        Assert.Equal(await AclOfAsync("/closed"), await AclOfAsync("/closed/plain"));
        Assert.Equal(AclEntry.Open, await AclOfAsync("/closed/mixed/public"));
        Assert.Equal(AclEntry.Open, await AclOfAsync("/closed/public"));
    }

    [Fact]
    public async Task An_import_writes_only_the_plan_that_it_confirms()
    {
        const string Request = "import/closed/new?existing=skip", DryRun = "import/closed/new?existing=plan-skip";
        var plan = await PostAsync(DryRun, File());
        await Ann.SetAclAsync("/closed", [.. AclEntry.Creator, .. AclEntry.ReadOnly]);

        await PostAsync($"{Request}&planned={plan["planned"]}", File(), status: 409);
        plan = await PostAsync(DryRun, File());
        Assert.Null(await Ann.ExistsAsync("/closed/new"));
        await PostAsync($"{Request}&planned={plan["planned"]}", File());

        Assert.Equal("secret", (await Ann.GetAsync("/closed/new")).Text);
        Assert.Contains("Warning: anyone can use 1 new znode", plan.ToJsonString(), StringComparison.Ordinal);
        Assert.DoesNotContain("closed parent", plan.ToJsonString(), StringComparison.Ordinal);

        static StringContent File() => new("""{"path":"","data":"secret"}""", null, "application/json");
    }

    [Fact]
    public async Task A_caller_stands_in_for_its_own_hidden_digest_but_not_for_that_of_another()
    {
        var own = new AclEntry(Permissions.Create | Permissions.Read, "auth", "");
        await Ann.PutAsync("/own", "", [own]);
        await Ann.PutAsync("/shared", "", [own, new(Permissions.Read, "digest", "bob:aGFzaA==")]);

        await PostAsync("znodes/own/child", new { });
        var refusal = await PostAsync("znodes/shared/child", new { }, status: 403);

        Assert.Equal(await AclOfAsync("/own"), await AclOfAsync("/own/child"));
        Assert.Contains("needs the permission a", refusal.ToJsonString(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_full_queue_names_the_assumed_limit_and_the_remedy()
    {
        await CreateAsync("", "/mail/entries", "/mail/taken");
        foreach (var numbers in Enumerable.Range(0, 10_000).Chunk(1000))
        {
            await Ann.CommitAsync(numbers.Aggregate(
                new Transaction(), (all, number) => all.Create($"/mail/entries/entry-100-{number:d10}")));
        }

        var refusal = await PostAsync("queues/mail", Add, status: 503);

        Assert.Matches("10000 items.*quoll queue --add --max-items", refusal.ToJsonString());
    }

    [Fact]
    public async Task A_queue_without_sequence_numbers_says_so()
    {
        const string Jump = "/mail/entries/quoll-raises-counter-to-2147483646";
        await CreateAsync("", "/mail/entries", "/mail/taken");
        await Ann.CommitAsync(new Transaction().Create(Jump).Delete(Jump));
        await PostAsync("queues/mail", Add);
        await PostAsync("queues/mail", Add);

        var refusal = await PostAsync("queues/mail", Add, status: 503);

        Assert.Contains("sequence numbers", refusal.ToJsonString(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("/zookeeper/own/leaf", 1)]
    [InlineData("/zookeeper/own", 2)]
    public async Task A_znode_below_zookeeper_can_be_deleted(string path, int count)
    {
        await CreateAsync("", "/zookeeper/own/leaf");

        var plan = await GetAsync($"delete-plan{path}");
        var answer = await SendAsync(HttpMethod.Delete, $"znodes{path}?zxid={plan["zxid"]}", null);

        Assert.Equal(count, (int)answer["deleted"]!);
        await GetAsync($"znodes{path}", status: 404);
    }

    [Theory]
    [InlineData("/zookeeper")]
    [InlineData("/zookeeper/quota")]
    [InlineData("/zookeeper/config")]
    public async Task The_znodes_that_the_server_keeps_are_refused_at_once(string path)
    {
        await GetAsync($"delete-plan{path}", status: 400);
        await SendAsync(HttpMethod.Delete, $"znodes{path}?zxid=0xffff", null, status: 400);
    }

    private async Task<AclEntry[]> AclOfAsync(string path) => (await Ann.GetAclAsync(path)).Entries;
}

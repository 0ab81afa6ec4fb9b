using System.Text;
using Quoll.Client;
using Quoll.Recipes;
using Quoll.Recipes.Queues;
using Quoll.Recipes.Requests;

namespace Quoll.Tests.Recipes;

/// <summary>The status of a work queue, and an operator's repairs.</summary>
public sealed class QueueOperatingTests : QueueScene
{
    private QueueRepairs Repairs => new(Admin, Mail);

    [Fact]
    public async Task The_status_counts_the_items_of_each_state_and_lists_those_in_work_or_failing()
    {
        var start = Clock.GetUtcNow();
        await PutAsync("poison", "slow", "waiting");
        await new WorkQueue(Admin, Mail).EnqueueAsync(default, new EnqueueOptions { NotBefore = start.AddDays(1) });
        _ = Run(HangOrFail, new() { Identity = "a" });
        Pass(0.5);

        var status = await QueueStatus.ReadAsync(Admin, Mail);

        Assert.Equal((4, 1, 1, 1, 0), (status.Count, status.InWork, status.Failing, status.Delayed, status.Dead));
        Assert.Equal(start, status.Oldest);
        Assert.Equal(
            [
                new QueueItemStatus(NameOf(1), 1, "a", start.AddSeconds(0.1), null, null),
                new QueueItemStatus(NameOf(0), 1, "a", null, "IOException: No such user: ann", start.AddSeconds(1.1)),
            ],
            status.Items);
        Assert.Empty(status.Alerts);
    }

    [Fact]
    public async Task A_queue_is_missing_until_it_has_a_producer_or_a_loop()
    {
        Assert.Equal(["missing"], await AlertsAsync());

        _ = Run(Succeed);

        Assert.Empty(await AlertsAsync());
    }

    [Fact]
    public async Task Five_attempts_are_an_alert_and_so_is_a_dead_letter()
    {
        await PutAsync("poison");
        _ = Run(Fail, new() { MaxAttempts = 6 });

        Pass(15);
        Assert.Empty(await AlertsAsync());
        Pass(1);
        Assert.Equal(["failing"], await AlertsAsync());
        Pass(20);
        Assert.Equal(["dead"], await AlertsAsync());
    }

    [Fact]
    public async Task Over_a_hundred_failing_items_are_an_alert_and_a_hundred_are_listed()
    {
        await PutAsync([.. Enumerable.Repeat("poison", 101)]);
        for (var number = 0; number < 100; number++)
            await StoreRecordAsync(number, """{"attempts":1,"failures":1}""");
        Assert.Empty(await AlertsAsync());

        await StoreRecordAsync(100, """{"attempts":1,"failures":1}""");

        var status = await QueueStatus.ReadAsync(Admin, Mail);
        Assert.Equal((101, 100, "failing"), (status.Failing, status.Items.Count, Assert.Single(status.Alerts)));
    }

    [Theory]
    [InlineData("slow", "stuck")]
    [InlineData("slow,waiting", "stuck,overdue")]
    [InlineData("poison,slow", "stuck,overdue")]
    public async Task Ten_minutes_in_work_or_without_a_consumer_are_an_alert(string items, string alerts)
    {
        await PutAsync(items.Split(','));
        _ = Run(HangOrFail);

        Pass(599);
        Assert.Empty(await AlertsAsync());
        Pass(3);

        Assert.Equal(alerts.Split(','), await AlertsAsync());
    }

    [Fact]
    public async Task A_retry_ends_the_pause_and_forgets_the_failures()
    {
        await PutAsync("poison");
        _ = Run(Fail, new() { MaxAttempts = 5 });
        Pass(8);

        Assert.Equal($"{Mail}/entries/{NameOf(0)}", await Repairs.RetryAsync(NameOf(0), Stop));
        Pass(0);

        var item = (await Repairs.ShowAsync(NameOf(0), Stop))!;
        Assert.Equal((5, 1, false), (item.Record.Attempts, item.Record.Failures, item.IsDead));
        Assert.Equal("poison", Encoding.UTF8.GetString(item.Znode.Data));
    }

    [Fact]
    public async Task A_retry_cancels_the_work_and_that_is_no_failure()
    {
        await PutAsync("a");
        _ = Run(Hang, new() { MaxAttempts = 1 });

        await Repairs.RetryAsync(NameOf(0), Stop);
        Pass(0);

        Assert.Equal([(1, null), (2, null)], Attempts.Select(attempt => (attempt.Number, attempt.LastError)));
    }

    [Fact]
    public async Task Dead_letters_become_items_with_their_first_names()
    {
        var queue = new WorkQueue(Admin, Mail);
        for (var number = 0; number < 40; number++)
            await queue.EnqueueAsync(Encoding.UTF8.GetBytes($"{number}"), new EnqueueOptions { Priority = 7 });
        var isDown = true;
        _ = Run((item, token) => isDown ? Fail(item, token) : Task.CompletedTask, new() { MaxAttempts = 1 });
        Pass(5);
        isDown = false;
        var name = (await NamesAsync("dead/entries"))[0];
        Assert.True((await Repairs.ShowAsync(name, Stop))!.IsDead);

        Assert.Equal($"{Mail}/entries/entry-007-00{name[^8..]}", await Repairs.RetryAsync(name, Stop));
        Assert.Equal(39, await Repairs.RetryDeadAsync(Stop));
        Pass(0);

        Assert.Equal(Tried.Take(40).Order(), Tried.Skip(40).Order());
        Assert.All(Attempts, attempt => Assert.Equal(1, attempt.Number));
        foreach (var parent in (string[])["entries", "attempts", "dead/entries", "dead/attempts"])
            Assert.Empty(await NamesAsync(parent));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_program_revives_letters_in_a_pause_and_withdraws_one_by_its_first_name(bool isDelayed)
    {
        var queue = new WorkQueue(Admin, Mail);
        await queue.PauseAsync();
        var options = new EnqueueOptions { NotBefore = isDelayed ? Clock.GetUtcNow().AddSeconds(1) : null };
        var name = await queue.EnqueueAndGetNameAsync("withdrawn"u8.ToArray(), options);
        await queue.EnqueueAsync("sent"u8.ToArray(), options);
        _ = Run(Fail, new() { MaxAttempts = 1 });
        Pass(5);
        Assert.Empty(Tried);
        await queue.ResumeAsync();
        Pass(5);

        await queue.PauseAsync();
        Assert.Equal(2, await queue.RetryDeadAsync());
        Assert.True(await queue.TryRemoveAsync(name!));
        await queue.ResumeAsync();
        Pass(5);

        Assert.Equal(["withdrawn", "sent", "sent"], Tried);
    }

    [Theory]
    [InlineData("numbers were reset")]
    [InlineData("name is in use")]
    [InlineData("record is from a release")]
    public async Task A_letter_gets_a_new_name_if_its_first_one_is_unsafe_or_unknown(string why)
    {
        await PutAsync("letter");
        _ = Run(Fail, new() { MaxAttempts = 1 });
        Pass(1);
        var queue = new WorkQueue(Admin, Mail);
        await queue.PauseAsync();
        var letter = Assert.Single(await NamesAsync("dead/entries"));
        if (why == "numbers were reset")
        {
            await Admin.DeleteAsync($"{Mail}/entries");
            Assert.True(await queue.TryRemoveAsync((await queue.EnqueueAndGetNameAsync(default))!));
        }
        else
        {
            await Admin.PutAsync(
                why == "name is in use" ? $"{Mail}/entries/{NameOf(0)}" : $"{Mail}/dead/attempts/{letter}",
                """{"attempts":1}""");
        }

        var path = await Repairs.RetryAsync(letter, Stop);

        Assert.NotEqual($"{Mail}/entries/{NameOf(0)}", path);
        Assert.Equal("letter", (await Admin.GetAsync(path!)).Text);
    }

    [Fact]
    public async Task A_revived_item_does_not_hide_the_age_of_a_backlog()
    {
        await PutAsync("revived", "old", "old");
        Pass(700);
        var first = $"{Mail}/entries/{NameOf(0)}";

        await Admin.CommitAsync(new Transaction().Delete(first).Create(first));

        Assert.Equal(["overdue"], (await QueueStatus.ReadAsync(Admin, Mail)).Alerts);
    }

    [Fact]
    public async Task The_search_after_a_lost_reply_finds_an_item_behind_revived_ones()
    {
        await PutAsync("revived", "revived", "revived", "lost reply");
        await Admin.CommitAsync(new Transaction().Create("/receipt").Create($"{Mail}/entries/{NameOf(4)}"));
        foreach (var path in Enumerable.Range(0, 3).Select(number => $"{Mail}/entries/{NameOf(number)}"))
            await Admin.CommitAsync(new Transaction().Delete(path).Create(path));

        var found = await ItemSearch.FindAsync(new ClientReads(Admin, Stop), $"{Mail}/entries/entry-100-", "/receipt");

        Assert.Equal(NameOf(4), found);
    }

    [Fact]
    public async Task A_dropped_item_leaves_nothing_and_is_delivered_again_once_its_znode_is_restored()
    {
        await PutAsync("a");
        _ = Run(Hang);

        var path = await Repairs.DropAsync(NameOf(0), Stop);
        Pass(0);
        foreach (var parent in (string[])["entries", "attempts", "taken"])
            Assert.Empty(await NamesAsync(parent));
        await Admin.CreateAsync(path!, "a");
        Pass(0);

        Assert.Equal([1, 1], Attempts.Select(attempt => attempt.Number));
    }

    [Fact]
    public async Task A_record_that_cannot_be_deleted_does_not_keep_a_dropped_item()
    {
        await PutAsync("a");
        await Admin.PutAsync($"{Mail}/attempts/{NameOf(0)}/note", "");

        await Repairs.DropAsync(NameOf(0), Stop);

        Assert.Empty(await NamesAsync("entries"));
    }

    [Theory]
    [InlineData("entry-100-0000000007")]
    [InlineData("../taken")]
    [InlineData("")]
    public async Task A_name_that_no_item_has_changes_nothing(string name)
    {
        await PutAsync("a");
        var before = Transactions;

        Assert.Null(await Repairs.ShowAsync(name, Stop));
        Assert.Null(await Repairs.RetryAsync(name, Stop));
        Assert.Null(await Repairs.DropAsync(name, Stop));
        Assert.Equal(0, await Repairs.RetryDeadAsync(Stop));
        Assert.Equal(before, Transactions);
    }

    [Theory]
    [InlineData("/app", "/mail", "/mail/entries/", true)]
    [InlineData("/app", "/mail", "/app/mail/entries/", true)]
    [InlineData("/", "/app/mail", "/mail/entries/", true)]
    [InlineData("/", "/app/mail", "/other/mail/entries/", false)]
    [InlineData("/", "/app/mail", "/app/mail/dead/entries/", false)]
    [InlineData("/", "/app/mail", "/app/mail/taken/", false)]
    [InlineData("/", "/app/mail", "ail/entries/", false)]
    public async Task A_path_serves_as_a_name_if_it_is_in_this_queue(string root, string queue, string at, bool serves)
    {
        await new WorkQueue(Admin, "/app/mail").EnqueueAsync(default);
        var repairs = new QueueRepairs(Admin.WithRoot(root), queue);

        Assert.Equal(serves ? $"{queue}/entries/{NameOf(0)}" : null, await repairs.DropAsync(at + NameOf(0), Stop));
    }

    [Fact]
    public async Task A_dead_letter_has_the_time_of_its_enqueue_and_is_listed_even_without_a_record()
    {
        var start = Clock.GetUtcNow();
        await PutAsync("poison");
        Pass(60);
        _ = Run(Fail, new() { MaxAttempts = 1 });
        var name = Assert.Single(await NamesAsync("dead/entries"));
        await Admin.DeleteAsync($"{Mail}/dead/attempts/{name}");

        var letter = (await Repairs.ShowAsync($"{Mail}/dead/entries/{name}", Stop))!;

        Assert.Equal((start, start.AddSeconds(60)), (letter.EnqueuedAt, letter.SetAsideAt));
        Assert.Equal(name, Assert.Single((await QueueStatus.ReadAsync(Admin, $"{Mail}/dead")).Letters).Name);
    }

    [Fact]
    public async Task The_list_has_all_items_with_their_records_and_only_the_name_of_a_closed_one()
    {
        await Admin.AddAuthAsync(Credential.Digest("admin", "secret"));
        await PutAsync([.. Enumerable.Range(0, 250).Select(number => $"{number}")]);
        await StoreRecordAsync(1, """{"attempts":3}""");
        await Admin.SetAclAsync($"{Mail}/entries/{NameOf(2)}", AclEntry.Creator);

        var all = await new QueueRepairs(Client, Mail).ListAsync(isDead: false, Stop).ToListAsync();

        Assert.Equal(Enumerable.Range(0, 250).Select(NameOf), all.Select(each => each.Name));
        Assert.Equal([0, 3, null], all.Take(3).Select(each => each.Item?.Record.Attempts));
        Assert.Equal("249"u8.ToArray(), all[^1].Item!.Znode.Data);
    }

    private Task HangOrFail(WorkItem item, CancellationToken token) =>
        TextOf(item) == "slow" ? Hang(item, token) : Fail(item, token);

    private async Task<IReadOnlyList<string>> AlertsAsync() => (await QueueStatus.ReadAsync(Admin, Mail)).Alerts;
}

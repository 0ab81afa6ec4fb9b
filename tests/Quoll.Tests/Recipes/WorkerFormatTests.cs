using Quoll.Client;
using Quoll.Recipes;
using Quoll.Recipes.Partitioning;
using Quoll.Recipes.Queues;

namespace Quoll.Tests.Recipes;

/// <summary>The stored formats of queues and partition groups. Later releases must read these bytes.</summary>
public sealed class WorkerFormatTests : QueueScene
{
    private const string Letter = "entry-005-0946684799123-0000000042";

    private static ReadOnlySpan<byte> Record =>
        """{"attempts":4,"failures":3,"next":"2026-01-01T00:00:04.1+00:00","by":"web1:412","""u8
        + "\"error\":\"E: 1\",\"open\":true,\"interrupted\":2}"u8;

    private static ReadOnlySpan<byte> Leaving => "4\n0-3 ann\n\n bob\n carl\n"u8;

    [Fact]
    public void A_record_has_these_fields()
    {
        var next = new DateTimeOffset(2026, 1, 1, 0, 0, 4, 100, TimeSpan.Zero);
        var record = new AttemptRecord(4, 3, next, "web1:412", "E: 1", Open: true, Interrupted: 2);

        Assert.Equal(record, AttemptRecord.Parse(Record));
        Assert.Equal(Record, record.Write());
        Assert.Equal(new AttemptRecord(Attempts: 1), AttemptRecord.Parse("""{"attempts":1,"ofLaterRelease":[]}"""u8));
    }

    [Fact]
    public async Task A_record_has_its_delay_in_seconds_and_a_child_of_taken_pauses_the_queue()
    {
        await PutAsync("delayed");
        await StoreRecordAsync(0, """{"attempts":1,"failures":1,"delay":60}""");
        await Admin.CreateAsync($"{Mail}/taken/paused");
        await PutAsync("plain");
        _ = Run(Succeed);
        Pass(30);

        await Admin.DeleteAsync($"{Mail}/taken/paused");
        Pass(60);

        Assert.Equal([("plain", 30), ("delayed", 60)], Attempts.Select(attempt => (attempt.Item, (int)attempt.At)));
        Assert.Equal("""{"attempts":1,"delay":60}"""u8, new AttemptRecord(Attempts: 1, Delay: 60).Write());
    }

    [Fact]
    public async Task A_stored_dead_letter_is_an_item_of_the_queue_at_dead()
    {
        await Admin.PutAsync($"{Mail}/dead/entries/{Letter}", "mail");
        await Admin.PutAsync($"{Mail}/dead/attempts/{Letter}", """{"attempts":100,"by":"web1:412","error":"E: 1"}""");

        Assert.Equal(1, (await QueueStatus.ReadAsync(Admin, Mail)).Dead);
        await using var item = await new WorkQueue(Client, $"{Mail}/dead").TakeAsync();
        Assert.Equal(("mail", 5, 101, "E: 1"), (TextOf(item), item.Priority, item.Attempt, item.LastError));
    }

    [Fact]
    public async Task The_name_of_a_dead_letter_has_the_priority_the_time_and_the_number_of_its_item()
    {
        await PutAsync("good", "poison");

        _ = Run(FailPoison, new() { MaxAttempts = 1, Identity = "web1:412" });

        var time = Clock.GetUtcNow().ToUnixTimeMilliseconds();
        Assert.Equal([$"entry-100-{time:D13}-0000000001"], await NamesAsync("dead/entries"));
        Assert.Equal(
            ["""{"attempts":1,"by":"web1:412","error":"IOException: No such user: ann","name":"entry-100-0000000001"}"""],
            await TextsAsync("dead/attempts"));
    }

    [Fact]
    public async Task A_queue_without_records_and_with_the_lines_of_an_earlier_release_opens()
    {
        await Admin.PutAsync($"{Mail}/entries/{NameOf(3)}", "claimed");
        await Admin.PutAsync($"{Mail}/entries/entry-005-0000000004", "urgent");
        foreach (var path in (string[])[$"taken/{NameOf(3)}", "takers/lock-0000000000", "senders/lock-0000000000"])
            await Admin.PutAsync($"{Mail}/{path}", "web1:412");

        _ = Run(Succeed);
        await Admin.DeleteAsync($"{Mail}/taken/{NameOf(3)}");
        Pass(0);

        Assert.Equal([("urgent", 1), ("claimed", 1)], Attempts.Select(attempt => (attempt.Item, attempt.Number)));
    }

    [Fact]
    public void The_members_after_an_empty_line_of_an_assignment_are_leaving()
    {
        var assignment = Assignment.Parse(Leaving)!;

        Assert.Equal(["ann", "bob", "carl"], assignment.Members);
        Assert.Equal(["bob", "carl"], assignment.Leaving.Order(StringComparer.Ordinal));
        Assert.Equal([0, 1, 2, 3], assignment.Of("ann"));
        Assert.Equal(Leaving, assignment.Write());
    }
}

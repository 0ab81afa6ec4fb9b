using System.Diagnostics;
using Microsoft.Extensions.Diagnostics.Metrics.Testing;
using Microsoft.Extensions.Logging;
using Quoll.Client;
using Quoll.Recipes;

namespace Quoll.Tests.Recipes;

/// <summary>The exceptions by which the work gives an item up, or asks for a delay.</summary>
public sealed class QueueVerdictTests : QueueScene
{
    private const int Quarter = 900;

    [Fact]
    public async Task An_item_that_is_given_up_becomes_a_dead_letter_at_once_and_the_log_has_its_path()
    {
        await PutAsync("bounce");

        _ = Run(GiveUp);
        Pass(60);

        Assert.Equal(["bounce"], Tried);
        var name = Assert.Single(await NamesAsync("dead/entries"));
        Assert.Contains("550 no such user", Assert.Single(await TextsAsync("dead/attempts")), StringComparison.Ordinal);
        Assert.Single(LoggedWith($"{Mail}/dead/entries/{name}"));
    }

    [Fact]
    public async Task A_dead_letter_delays_no_other_item_and_neither_exception_is_logged_as_a_failure()
    {
        await PutAsync("bounce", "greylisted");

        _ = Run((item, token) => TextOf(item) == "bounce" ? GiveUp(item, token) : Greylist(item, token));

        Assert.Equal(["bounce", "greylisted"], Tried);
        var entry = Assert.Single(Logged);
        Assert.Equal((LogLevel.Information, null), (entry.Level, entry.Exception));
        Assert.Contains($"a pause of {Quarter + 1} s", entry.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(120, 0, 0)]
    [InlineData(120, 7, 0)]
    [InlineData(1000, 0, 0)]
    [InlineData(700, 300, 100)]
    public async Task Items_that_have_asked_for_a_delay_are_delayed_and_hide_no_failures(
        int delayed, int failing, int margin)
    {
        await PutAsync([.. Enumerable.Repeat("mail", delayed + failing)]);
        for (var number = 0; number < delayed + failing; number++)
            await StoreRecordAsync(number, $"{{\"attempts\":1,\"delay\":{(number < delayed ? Quarter : "null")}}}");

        var status = await QueueStatus.ReadAsync(Admin, Mail);

        Assert.InRange(status.Failing, failing - margin, failing + margin);
        Assert.Equal(delayed + failing, status.Delayed + status.Failing);
        Assert.Equal(failing > 100 ? ["failing"] : [], status.Alerts);
        Assert.Equal((Math.Min(failing, 100), 100), (status.Items.Count, status.Untried.Count));
    }

    [Fact]
    public async Task A_delay_is_no_error_in_a_span_or_a_metric_and_a_sampler_sees_the_item()
    {
        const string Traced = "/greylisted";
        using var attempts = new MetricCollector<double>(null, Telemetry.Name, "zookeeper.queue.attempt.duration");
        List<Activity> spans = [];
        using var listener = new ActivityListener
        {
            ShouldListenTo = source => source.Name == Telemetry.Name,
            Sample = (ref options) => options.Tags?.ToDictionary() is { } tags
                && tags.GetValueOrDefault("messaging.destination.name") is Traced
                && tags.ContainsKey("messaging.message.id")
                ? ActivitySamplingResult.AllData
                : ActivitySamplingResult.None,
            ActivityStopped = span =>
            {
                if (span.DisplayName == $"process {Traced}")
                    spans.Add(span);
            },
        };
        ActivitySource.AddActivityListener(listener);
        var queue = new WorkQueue(Client, Traced);
        await queue.EnqueueAsync(default);

        _ = queue.RunAsync(Greylist, Stop);
        Pass(1);

        Assert.Equal(ActivityStatusCode.Unset, Assert.Single(spans).Status);
        var measured = attempts.GetMeasurementSnapshot().Single(each => each.Tags["zookeeper.path"] is Traced);
        Assert.Equal("delayed", measured.Tags["zookeeper.state"]);
    }

    [Fact]
    public async Task A_stored_error_has_its_innermost_cause_even_after_a_long_message()
    {
        await PutAsync("a");
        var cause = new IOException("Cannot connect.", new TimeoutException("No route."));

        _ = Run((_, _) => throw new InvalidOperationException(new string('x', 1000), cause));
        Pass(0.5);

        var error = Assert.Single((await QueueStatus.ReadAsync(Admin, Mail)).Items).LastError;
        Assert.Matches(@"^InvalidOperationException: x{99,150} \(TimeoutException: No route\.\)$", error);
    }

    [Fact]
    public async Task While_the_dead_letters_are_full_an_item_that_is_given_up_stays()
    {
        await PutAsync("first", "second");
        _ = Run(GiveUp, new() { MaxItems = 1 });
        Pass(0.5);
        Assert.Equal(["second"], await TextsAsync("entries"));

        await Admin.DeleteAsync($"{Mail}/dead/entries/{Assert.Single(await NamesAsync("dead/entries"))}");
        Pass(2);

        Assert.Equal(["second"], await TextsAsync("dead/entries"));
    }

    [Fact]
    public async Task An_item_that_is_given_up_during_a_stop_still_becomes_a_dead_letter()
    {
        await PutAsync("bounce");
        _ = Run(async (item, token) =>
        {
            await TakeAsync(2, token).ConfigureAwait(false);
            await GiveUp(item, token).ConfigureAwait(false);
        });

        StopLoops();
        Pass(3);

        Assert.Equal(["bounce"], await TextsAsync("dead/entries"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task After_the_token_has_fired_both_exceptions_are_ordinary(bool asksForDelay)
    {
        await PutAsync("good");
        _ = Run(async (item, token) =>
        {
            await TakeQuietlyAsync(100, token).ConfigureAwait(false);
            await (asksForDelay ? Greylist(item, token) : GiveUp(item, token)).ConfigureAwait(false);
        });

        StopLoops();
        Pass(6);

        Assert.Equal(["good"], await TextsAsync("entries"));
        Assert.DoesNotContain("\"delay\"", Assert.Single(await TextsAsync("attempts")), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_wrapped_exception_is_ordinary()
    {
        await PutAsync("a");

        _ = Run((_, _) => throw new AggregateException(new DeadLetterException("no")));
        Pass(2);

        Assert.Equal(["a", "a"], Tried);
    }

    [Fact]
    public async Task A_delay_is_obeyed_once_and_counts_as_a_failure()
    {
        await PutAsync("a");

        _ = Run((item, over) => item.Attempt == 1 ? Greylist(item, over) : Fail(item, over), new() { MaxAttempts = 3 });
        Pass(Quarter + 10);

        Assert.Equal([0, Quarter + 1, Quarter + 3], Attempts.Select(attempt => (int)attempt.At));
        Assert.Equal(["a"], await TextsAsync("dead/entries"));
    }

    [Theory]
    [InlineData(-5)]
    [InlineData(0.5)]
    public async Task A_short_delay_does_not_shorten_the_usual_pause(double seconds)
    {
        await PutAsync("a");
        await StoreRecordAsync(0, """{"attempts":6,"failures":6}""");

        _ = Run((_, _) => throw new RetryLaterException(TimeSpan.FromSeconds(seconds)));
        Pass(70);

        Assert.Equal([0, 64], Attempts.Select(attempt => (int)attempt.At));
    }

    [Fact]
    public async Task The_longest_delay_harms_no_other_item()
    {
        await PutAsync("a", "b");

        var never = new RetryLaterException(TimeSpan.MaxValue);
        _ = Run((item, _) => TextOf(item) == "a" ? throw never : Task.CompletedTask);
        Pass(10);

        Assert.Equal(["a", "b"], Tried);
        Assert.Equal(["a"], await TextsAsync("entries"));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(-1)]
    public async Task A_consumer_that_saw_the_attempt_end_waits_the_delay_whatever_its_clock(int hours)
    {
        await PutAsync("a");
        _ = Run(GreylistSlowly, new() { Identity = "first" });
        _ = Run(Succeed, new() { Identity = "other" }, ConnectWithClock(hours));
        Pass(3);

        await Client.DisposeAsync();
        Pass(Quarter + 10);

        Assert.Equal(["first", "other"], Attempts.Select(attempt => attempt.By));
        Assert.InRange(Attempts[1].At, 2 + Quarter, 2 + Quarter + 2);

        async Task GreylistSlowly(WorkItem item, CancellationToken token)
        {
            await TakeAsync(2, token).ConfigureAwait(false);
            await Greylist(item, token).ConfigureAwait(false);
        }
    }

    [Theory]
    [InlineData(1)]
    [InlineData(-1)]
    public async Task A_later_consumer_counts_the_delay_from_the_servers_time_of_the_record(int hoursOfWriter)
    {
        await PutAsync("a");
        var writer = ConnectWithClock(hoursOfWriter);
        _ = Run(Greylist, new() { Identity = "first" }, writer);
        await writer.DisposeAsync();
        Pass(300);

        _ = Run(Succeed);
        Pass(Quarter);

        Assert.InRange(Attempts[^1].At, Quarter, Quarter + 1);
    }

    [Fact]
    public async Task A_refused_claim_does_not_start_the_delay_again()
    {
        await PutAsync("a");
        _ = Run((item, token) => item.Attempt == 1 ? Greylist(item, token) : Task.CompletedTask);
        Pass(Quarter);

        SetDiskRoom(false);
        Pass(3);
        SetDiskRoom(true);
        Pass(10);

        Assert.Empty(await NamesAsync("entries"));
    }

    private static Task GiveUp(WorkItem item, CancellationToken token) =>
        throw new DeadLetterException("550 no such user");

    private static Task Greylist(WorkItem item, CancellationToken token) =>
        throw new RetryLaterException(TimeSpan.FromSeconds(Quarter));

    private ZooKeeperClient ConnectWithClock(int hours) =>
        Connect(options => options with { TimeProvider = new WallClock(Clock) { Shift = TimeSpan.FromHours(hours) } });
}

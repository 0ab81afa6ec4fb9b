using System.Globalization;
using Cronos;
using Quoll.Jobs;

namespace Quoll.Tests.Jobs;

/// <summary>The spellings of schedules, and their times when clocks change.</summary>
public sealed class ScheduleTests
{
    private static readonly DateTimeOffset Year = Utc("2025-01-01 00:00");

    [Theory]
    [InlineData("30 2 * * *", "2025-01-01 02:30")]
    [InlineData(" 30\t2  * * *\n", "2025-01-01 02:30")]
    [InlineData("*/15 9-17 * * MON-FRI", "2025-01-01 09:00")]
    [InlineData("0 0 ? * thu", "2025-01-02 00:00")]
    [InlineData("0 0 * * 7", "2025-01-05 00:00")]
    [InlineData("0 0 * * MON#1", "2025-01-06 00:00")]
    [InlineData("0 0 L FEB *", "2025-02-28 00:00")]
    [InlineData("0 0 29 2 *", "2028-02-29 00:00")]
    [InlineData("@hourly", "2025-01-01 01:00")]
    [InlineData("@daily", "2025-01-02 00:00")]
    [InlineData("@weekly", "2025-01-05 00:00")]
    [InlineData("@monthly", "2025-02-01 00:00")]
    [InlineData("@yearly", "2026-01-01 00:00")]
    [InlineData("@every_second", "2025-01-01 00:00:01")]
    public void Five_fields_and_macros_are_accepted(string schedule, string first) =>
        Assert.Equal(Utc(first), ScheduleParser.Parse(schedule, "UTC").NextAfter(Year));

    [Theory]
    [InlineData("", "but has 0")]
    [InlineData("30 2 * *", "but has 4")]
    [InlineData("0 30 2 * * *", "no field for seconds")]
    [InlineData("0 0 * * Monday", "three letters")]
    [InlineData("0 0 1 JAN-March *", "three letters")]
    [InlineData("*/60 * * * *", "below 60")]
    [InlineData("0 */24 * * *", "below 24")]
    [InlineData("*/5 24 * * *", "Hours: Value must be a number between 0 and 23")]
    [InlineData("@every 5m", "'*/5 * * * *'")]
    [InlineData("@reboot", "@daily")]
    [InlineData("@", "@daily")]
    [InlineData("H 2 * * *", "random")]
    [InlineData("0 0 30 2 *", "never")]
    [InlineData("0 0 31 4,6 *", "never")]
    [InlineData("0 0 1 * MON", "both")]
    [InlineData("0 0 */2 * MON", "both")]
    public void A_refused_schedule_is_named_with_the_cause(string schedule, string cause)
    {
        var refusal = Assert.Throws<ArgumentException>(() => ScheduleParser.Parse(schedule, "UTC"));

        Assert.StartsWith($"The schedule '{schedule}' is invalid", refusal.Message, StringComparison.Ordinal);
        Assert.Contains(cause, refusal.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("")]
    [InlineData("Europe")]
    [InlineData("Europe/Atlantis")]
    [InlineData("+01:00")]
    [InlineData("zone.tab")]
    public void An_unknown_zone_is_named_with_advice(string zone)
    {
        var refusal = Assert.Throws<ArgumentException>(() => ScheduleParser.Parse("@daily", zone));

        Assert.Contains($"'{zone}'", refusal.Message, StringComparison.Ordinal);
        Assert.Contains("tzdata", refusal.Message, StringComparison.Ordinal);
    }

    // Berlin and Dublin change at 01:00 UTC, and Casablanca at 02:00 UTC. Lord Howe changes by half an hour.
    [Theory]
    [InlineData("Europe/Berlin", "30 2 * * *", "2025-03-30 00:00", "01:00", "00:30")]
    [InlineData("Europe/Berlin", "0,30 2,3 * * *", "2025-03-30 00:00", "01:00", "01:30", "00:00")]
    [InlineData("Europe/Berlin", "30 2 * * *", "2025-10-26 00:00", "00:30", "01:30", "01:30")]
    [InlineData("Europe/Berlin", "30 2-3 * * *", "2025-10-26 00:00", "00:30", "01:30", "02:30")]
    [InlineData("Europe/Berlin", "*/30 2 * * *", "2025-10-25 23:00", "00:00", "00:30", "01:00", "01:30", "01:00")]
    [InlineData("Europe/Berlin", "@hourly", "2025-10-25 23:00", "00:00", "01:00", "02:00")]
    [InlineData("Europe/Dublin", "30 1 * * *", "2025-03-30 00:00", "01:00", "00:30")]
    [InlineData("Europe/Dublin", "30 1 * * *", "2025-10-26 00:00", "00:30", "01:30", "01:30")]
    [InlineData("Africa/Casablanca", "30 2 * * *", "2025-02-23 00:00", "01:30", "02:30", "02:30")]
    [InlineData("Africa/Casablanca", "30 2 * * *", "2025-04-06 00:00", "02:00", "01:30")]
    [InlineData("Australia/Lord_Howe", "15 2 * * *", "2025-10-04 12:00", "15:30", "15:15")]
    public void A_skipped_time_runs_at_the_change_and_only_an_interval_runs_in_a_repeated_hour(
        string zone, string schedule, string from, params string[] expected)
    {
        var times = TimesOf(InZone(schedule, zone), Utc(from)).Take(expected.Length);

        Assert.Equal(expected, times.Select(time => $"{time:HH:mm}"));
    }

    [Theory]
    [InlineData("Europe/Dublin")]
    [InlineData("Africa/Casablanca")]
    [InlineData("Africa/El_Aaiun")]
    public void An_interval_loses_no_time_in_the_zones_with_a_negative_daylight_offset(string zone)
    {
        var times = TimesOf(InZone("*/15 * * * *", zone), Year);

        Assert.Equal(Enumerable.Range(1, 365 * 96).Select(step => Year.AddMinutes(15 * step)), times.Take(365 * 96));
    }

    [Theory]
    [InlineData("Europe/Berlin", "30 2 * * *")]
    [InlineData("America/New_York", "0,30 1,2 * * *")]
    [InlineData("America/Santiago", "@daily")]
    [InlineData("Australia/Lord_Howe", "*/20 1-2 * * *")]
    public void In_other_zones_the_times_are_those_of_Cronos(string zone, string schedule)
    {
        var times = TimesOf(InZone(schedule, zone), Year);
        var expected = CronExpression.Parse(schedule)
            .GetOccurrences(Year, Year.AddYears(1), TimeZoneInfo.FindSystemTimeZoneById(zone), fromInclusive: false)
            .ToList();

        Assert.Equal(expected, times.Take(expected.Count));
    }

    // A new leader computes the next time from whenever it takes over.
    [Theory]
    [InlineData("30 1 * * *", "2025-03-29 22:00")]
    [InlineData("30 1 * * *", "2025-10-25 22:00")]
    [InlineData("*/20 1 * * *", "2025-03-29 22:00")]
    [InlineData("*/20 1 * * *", "2025-10-25 22:00")]
    public void Around_a_clock_change_each_leader_finds_the_same_times(string text, string from)
    {
        var schedule = InZone(text, "Europe/Dublin");
        var times = TimesOf(schedule, Utc(from).AddDays(-1)).Take(20).ToList();

        foreach (var now in Enumerable.Range(0, 6 * 60).Select(minutes => Utc(from).AddMinutes(minutes)))
        {
            Assert.Equal(times.First(time => time > now), schedule.NextAfter(now));
            Assert.Equal(times.Last(time => time <= now), schedule.LatestUntil(now, times[0]));
        }
    }

    [Fact]
    [Trait(Tier.Trait, Tier.Extended)]
    public void A_daily_job_runs_once_on_each_day_in_every_zone() =>
        Repository.AssertNone(
            from zone in TimeZoneInfo.GetSystemTimeZones()
            from text in (string[])["0 0 * * *", "30 1 * * *", "30 2 * * *"]
            let days = TimesOf(InZone(text, zone.Id), Year).Take(365)
                .Select(time => TimeZoneInfo.ConvertTime(time, zone).Date).ToList()
            where days.Distinct().Count() != 365 || days[^1] != days[0].AddDays(364)
            select $"{text} in {zone.Id}");

    private static JobSchedule InZone(string schedule, string zone)
    {
        Portability.RequireIanaTimeZones();
        return ScheduleParser.Parse(schedule, zone);
    }

    private static DateTimeOffset Utc(string time) =>
        DateTimeOffset.Parse(time, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal);

    private static IEnumerable<DateTimeOffset> TimesOf(JobSchedule schedule, DateTimeOffset time)
    {
        while (true)
            yield return time = schedule.NextAfter(time);
    }
}

using System.Globalization;
using Quoll.Cli;
using Quoll.Tools.Backups;

namespace Quoll.Tests.Tools;

public class MomentTextTests
{
    private static readonly TimeZoneInfo.AdjustmentRule Summer = TimeZoneInfo.AdjustmentRule.CreateAdjustmentRule(
        new DateTime(2000, 1, 1), new DateTime(2100, 1, 1), TimeSpan.FromHours(1), LastSunday(3, hour: 2), LastSunday(10, hour: 3));

    private static readonly MomentText Reader = new(
        new DateTimeOffset(2026, 12, 20, 13, 9, 59, TimeSpan.Zero),
        TimeZoneInfo.CreateCustomTimeZone("Berlin", TimeSpan.FromHours(1), "Berlin", "CET", "CEST", [Summer]));

    [Theory]
    [InlineData("2026-12-20 14:04:59")]
    [InlineData("2026-12-20T13:04:59Z")]
    [InlineData("2026-12-20 13:04:59Z")]
    [InlineData("2026-12-20 13:04:59.000Z")]
    [InlineData("2026-12-20 13:04:59 UTC")]
    [InlineData("2026-12-20 14:04:59,000")]
    [InlineData("2026-12-20 08:04:59,000-05:00")]
    [InlineData("2026-12-20 08:04:59.000 -05:00")]
    [InlineData("Sun Dec 20 14:04:59 CET 2026")]
    [InlineData("Sun Dec 20 18:34:59 GMT+05:30 2026")]
    [InlineData("12/20/26, 1:04:59\u202fPM UTC")]
    [InlineData("12/20/26 2:04:59 PM CET")]
    [InlineData("12/20/2026 14:04:59")]
    [InlineData("20.12.2026 14:04:59")]
    [InlineData("5m")]
    [InlineData("300s ago")]
    [InlineData("@1797771899")]
    [InlineData("@1797771899000")]
    public void The_times_that_tools_print_are_read(string text) =>
        Assert.Equal(new DateTimeOffset(2026, 12, 20, 13, 4, 59, TimeSpan.Zero), Reader.Parse(text).Time);

    [Theory]
    [InlineData("3/4/26, 1:00:00 PM UTC", "2026-03-04T13:00:00Z")]
    [InlineData("Sun Oct 25 02:30:00 CEST 2026", "2026-10-25T00:30:00Z")]
    [InlineData("Sun Oct 25 02:30:00 CET 2026", "2026-10-25T01:30:00Z")]
    public void The_form_of_a_tool_settles_a_doubt(string text, string time) =>
        Assert.Equal(DateTimeOffset.Parse(time, CultureInfo.InvariantCulture), Reader.Parse(text).Time);

    [Theory]
    [InlineData("0x100000005")]
    [InlineData("4294967301")]
    public void A_zxid_is_hexadecimal_or_decimal(string text) => Assert.Equal(new BackupPoint(null, new(0x100000005)), Reader.Parse(text));

    [Theory]
    [InlineData("03.04.2026", "2026-03-04 or 2026-04-03")]
    [InlineData("03/04/2026 10:00", "2026-03-04 or 2026-04-03")]
    [InlineData("2026-10-25 02:30:00", "has a clock change")]
    [InlineData("2026-03-29 02:30:00", "has a clock change")]
    [InlineData("Sun Dec 20 14:04:59 IST 2026", "are ambiguous")]
    [InlineData("1797771899", "a zxid or a Unix time")]
    [InlineData("yesterday", "expected a time")]
    [InlineData("5x", "expected a time")]
    public void An_ambiguous_moment_is_refused_with_the_reason(string text, string reason) =>
        Assert.Contains(reason, Assert.Throws<FormatException>(() => Reader.Parse(text)).Message, StringComparison.Ordinal);

    private static TimeZoneInfo.TransitionTime LastSunday(int month, int hour) =>
        TimeZoneInfo.TransitionTime.CreateFloatingDateRule(new DateTime(1, 1, 1, hour, 0, 0), month, 5, DayOfWeek.Sunday);
}

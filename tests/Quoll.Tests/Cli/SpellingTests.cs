using System.CommandLine;
using Quoll.Cli;

namespace Quoll.Tests.Cli;

/// <summary>Every option reads an ordinary spelling right, or refuses it and shows an accepted form.</summary>
public sealed class SpellingTests
{
    private const long Session = 0x1000a2b3c4d0001;
    private const double Hour = 3600;

    public static TheoryData<string, double?> Durations { get; } = new()
    {
        { "250ms", 0.25 }, { "30s", 30 }, { "1.5m", 90 }, { ".5h", 1800 }, { "30min", 1800 }, { "24h", 24 * Hour },
        { "1h30m", 5400 }, { "1d12h", 36 * Hour }, { "1m30s", 90 }, { "7d", 168 * Hour }, { "1w", 168 * Hour },
        { "0s", 0 }, { "1:30", 5400 }, { "1:30:00", 5400 }, { "23:59:59", (24 * Hour) - 1 }, { "0:00:01.5", 1.5 },
        { "2.00:00:00", 48 * Hour }, { "1:12:00:00", 36 * Hour },
        { "24:00", null }, { "24:00:00", null }, { "48:00:00", null }, { "25:10:10.5", null }, { "0:90:00", null },
        { "1h30", null }, { "1M", null }, { "1mo", null }, { "1y", null }, { "7D", null }, { "1,5h", null },
        { "7 d", null }, { "7days", null }, { "PT1H", null }, { "1e3s", null }, { "h", null }, { "999999w", null },
    };

    [Theory]
    [MemberData(nameof(Durations))]
    public void A_duration_is_read_or_refused_by_every_option(string text, double? seconds)
    {
        var options = AllOptions().Where(option => (Nullable.GetUnderlyingType(option.ValueType) ?? option.ValueType)
            == typeof(TimeSpan)).ToList();

        Assert.Contains(options, option => option.Name == "--keep");
        Assert.All(options, option => AssertReads(
            (Option<TimeSpan?>)option, text, seconds is null ? null : TimeSpan.FromSeconds(seconds.Value), "2h"));
    }

    [Theory]
    [InlineData("5m", 300), InlineData("1h30m", 5400), InlineData("30min ago", 1800), InlineData("1w", 604_800)]
    public void An_age_is_a_duration(string text, int seconds)
    {
        var now = DateTimeOffset.UnixEpoch.AddYears(57);

        Assert.Equal(now.AddSeconds(-seconds), new MomentText(now, TimeZoneInfo.Utc).Parse(text).Time);
    }

    [Theory]
    [InlineData("100", 100L), InlineData("100B", 100L), InlineData("1k", 1024L), InlineData("1KB", 1024L)]
    [InlineData("1.5M", 1_572_864L), InlineData("1MiB", 1_048_576L), InlineData("2g", 2_147_483_648L)]
    [InlineData("1,000", null), InlineData("1,5k", null), InlineData("1 MB", null), InlineData("1Mi", null)]
    [InlineData("1T", null), InlineData("1e3", null), InlineData("0x10", null), InlineData("k", null)]
    public void A_size_is_read_or_refused_by_every_option(string text, long? bytes)
    {
        var options = AllOptions().Where(option => option.HelpName == "size").ToList();

        Assert.Contains(options, option => option.Name == "--larger");
        Assert.All(options, option => AssertReads((Option<long>)option, text, bytes, "1k"));
    }

    [Theory]
    [InlineData("0x1000a2b3c4d0001", Session), InlineData("0X1000A2B3C4D0001", Session)]
    [InlineData("0x01000a2b3c4d0001", Session), InlineData("1000a2b3c4d0001", Session)]
    [InlineData("72068774849478657", Session), InlineData("-72057594037927935", unchecked((long)0xff00000000000001))]
    [InlineData("0xff00000000000001", unchecked((long)0xff00000000000001))]
    public void A_session_is_hexadecimal_or_a_long_decimal(string text, long id) =>
        Assert.Equal(id, SessionId.Parse("--end", text, Assert.Fail));

    [Theory]
    [InlineData(""), InlineData("0x"), InlineData("72,068,774,849,495,041"), InlineData("0x1000a2b3c4d000100")]
    public void Another_text_is_no_session(string text) => Assert.Contains(
        "such as 0x", Assert.Throws<UsageException>(() => SessionId.Parse("--end", text, Assert.Fail)).Message);

    [Fact]
    public void A_short_number_is_hexadecimal_with_a_warning_that_shows_its_other_value()
    {
        var warnings = new List<string>();

        Assert.Equal(0x255, SessionId.Parse("--owner", "255", warnings.Add));
        Assert.EndsWith("write 0xff.", Assert.Single(warnings), StringComparison.Ordinal);
    }

    private static void AssertReads<T>(Option<T> option, string text, object? expected, string example)
    {
        var parsed = new Command("test") { option }.Parse([option.Name, text]);
        if (expected is null)
            Assert.Contains(example, Assert.Single(parsed.Errors).Message, StringComparison.Ordinal);
        else
            Assert.Equal(expected, parsed.GetValue(option));
    }

    private static List<Option> AllOptions()
    {
        using var signals = new EndSignals();
        return [.. OptionsOf(QuollCommand.Create(signals)).Distinct()];

        static IEnumerable<Option> OptionsOf(Command command) =>
            command.Options.Concat(command.Subcommands.SelectMany(OptionsOf));
    }
}

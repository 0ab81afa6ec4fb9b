using System.CommandLine;
using System.Globalization;
using System.Text.RegularExpressions;
using Quoll.Protocol;
using Quoll.Tools.Backups;

namespace Quoll.Cli;

/// <summary>Reads the moments that Quoll's and Apache's tools print. A text that could mean two moments is refused.</summary>
/// <param name="now">The time from which <c>5m</c> counts back.</param>
/// <param name="zone">The zone of times that name none.</param>
internal sealed partial class MomentText(DateTimeOffset now, TimeZoneInfo zone)
{
    private const string Expected = "expected a time such as \"2026-12-20 14:04:59\", an age such as 5m, or a zxid such as 0x100000001";
    private static readonly DateTimeOffset FirstRelease = new(2008, 1, 1, 0, 0, 0, TimeSpan.Zero);
    private static readonly CultureInfo Invariant = CultureInfo.InvariantCulture;

    /// <summary>The option for a moment in the past.</summary>
    public static Option<BackupPoint> Option(string description) => new("--at")
    {
        Description = description,
        HelpName = "time|age|zxid",
        CustomParser = result =>
        {
            try
            {
                return new MomentText(DateTimeOffset.UtcNow, TimeZoneInfo.Local).Parse(result.Tokens[0].Value);
            }
            catch (FormatException e)
            {
                result.AddError($"'{result.Tokens[0].Value}': {e.Message}.");
                return default;
            }
        },
    };

    /// <exception cref="FormatException">The text is no moment, or is ambiguous.</exception>
    public BackupPoint Parse(string written)
    {
        var text = Blanks().Replace(written, " ").Trim();
        if (text is ['0', 'x' or 'X', .. var hex] && long.TryParse(hex, NumberStyles.AllowHexSpecifier, Invariant, out var zxid))
            return new BackupPoint(null, new Zxid(zxid));
        if (long.TryParse(text, NumberStyles.None, Invariant, out var number))
            return new BackupPoint(null, ZxidOf(number));
        if (text is ['@', .. var digits] && long.TryParse(digits, NumberStyles.None, Invariant, out var count))
        {
            return new BackupPoint(
                UnixTime(count) ?? throw new FormatException("expected a Unix time in the past"), null);
        }

        var age = Age().Match(text) is { Success: true } match ? Duration.Read(match.Groups["age"].Value, isSeconds: false) : null;
        return new BackupPoint(now - age ?? TimeOf(text), null);
    }

    private Zxid ZxidOf(long number) => UnixTime(number) is null
        ? new Zxid(number)
        : throw new FormatException($"this could be a zxid or a Unix time. Write 0x{number:x} or @{number}");

    // In seconds, or in milliseconds.
    private DateTimeOffset? UnixTime(long count)
    {
        var (first, last) = (FirstRelease.ToUnixTimeSeconds(), now.AddDays(1).ToUnixTimeSeconds());
        if (count >= first && count <= last)
            return DateTimeOffset.FromUnixTimeSeconds(count);
        return count / 1000 >= first && count / 1000 <= last ? DateTimeOffset.FromUnixTimeMilliseconds(count) : null;
    }

    private DateTimeOffset TimeOf(string text)
    {
        // Java prints the year last, after the zone. Its logs have a comma before the milliseconds.
        text = Milliseconds().Replace(JavaDate().Replace(text, "${day} ${month} ${year} ${time}"), ".");
        var name = ZoneName().Match(text);
        var rest = WithYearFirst(name.Success ? text[..name.Index] : text, hasZoneName: name.Success);
        if (!DateTime.TryParse(rest, Invariant, DateTimeStyles.RoundtripKind, out var time))
            throw new FormatException(Expected);
        if (time.Kind != DateTimeKind.Unspecified)
            return DateTimeOffset.Parse(rest, Invariant);
        return new DateTimeOffset(time, name.Success ? OffsetOf(name, time) : LocalOffsetOf(time));
    }

    // Apache's tools print the month first, with AM or PM and a zone.
    private static string WithYearFirst(string text, bool hasZoneName)
    {
        if (YearLast().Match(text) is not { Success: true } date)
            return text;
        var (first, second, year) = (Number("first"), Number("second"), Number("year"));
        var isOfJava = hasZoneName && text.EndsWith('M') && text.Contains('/', StringComparison.Ordinal);
        var isMonthFirst = second > 12 || first == second || isOfJava;
        year += year < 100 ? 2000 : 0;
        if (!isMonthFirst && first <= 12)
            throw new FormatException($"this could be {year}-{first:00}-{second:00} or {year}-{second:00}-{first:00}. Write one of these");
        var (month, day) = isMonthFirst ? (first, second) : (second, first);
        return $"{year}-{month:00}-{day:00} {text[date.Length..].TrimStart(',', ' ')}".TrimEnd();

        int Number(string group) => int.Parse(date.Groups[group].Value, Invariant);
    }

    private TimeSpan OffsetOf(Match name, DateTime time)
    {
        var letters = name.Groups["letters"].Value;
        if (letters is "UTC" or "GMT")
            return name.Groups["offset"].Success ? DateTimeOffset.Parse($"12:00{name.Groups["offset"]}", Invariant).Offset : TimeSpan.Zero;
        var offsets = zone.IsAmbiguousTime(time) ? zone.GetAmbiguousTimeOffsets(time) : [zone.GetUtcOffset(time)];
        foreach (var offset in offsets)
        {
            if (letters == (zone.IsDaylightSavingTime(new DateTimeOffset(time, offset)) ? zone.DaylightName : zone.StandardName))
                return offset;
        }

        throw new FormatException(
            $"{letters} is not this machine's time zone, and zone abbreviations are ambiguous. "
            + "Write an offset, such as +01:00");
    }

    private TimeSpan LocalOffsetOf(DateTime time)
    {
        if (zone.IsAmbiguousTime(time) || zone.IsInvalidTime(time))
        {
            throw new FormatException(
                "this machine's time zone has a clock change around that time. Add an offset, such as +01:00");
        }

        return zone.GetUtcOffset(time);
    }

    [GeneratedRegex(@"\s+")]
    private static partial Regex Blanks();

    [GeneratedRegex(@"\A-?(?<age>([\d.]+[a-z]+)+)( ago)?\z")]
    private static partial Regex Age();

    [GeneratedRegex(@"\A[A-Z][a-z]{2} (?<month>[A-Z][a-z]{2}) (?<day>[0-9]{1,2}) (?<time>[0-9:]{8}( \S+)?) (?<year>[0-9]{4})\z")]
    private static partial Regex JavaDate();

    [GeneratedRegex(@"(?<=:[0-9]{2}),(?=[0-9]{3})")]
    private static partial Regex Milliseconds();

    [GeneratedRegex(@" (?!AM|PM)(?<letters>[A-Z]{3,5})(?<offset>[+-][0-9]{2}:[0-9]{2})?\z")]
    private static partial Regex ZoneName();

    [GeneratedRegex(@"\A(?<first>[0-9]{1,2})[./-](?<second>[0-9]{1,2})[./-](?<year>[0-9]{4}|[0-9]{2})\b")]
    private static partial Regex YearLast();
}

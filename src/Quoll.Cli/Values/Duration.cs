using System.CommandLine.Parsing;
using System.Globalization;
using System.Text.RegularExpressions;

namespace Quoll.Cli;

/// <summary>Reads durations such as <c>30s</c>, <c>1h30m</c>, <c>2d</c> or <c>1:30:00</c>.</summary>
internal static partial class Duration
{
    public const string Expected = "expected a time such as 30s, 5m, 2h or 7d";

    /// <summary>Reads the value of an option. If <paramref name="isSeconds"/> is set, a number without a unit is in seconds.</summary>
    public static TimeSpan? Parse(ArgumentResult result, bool isSeconds)
    {
        var text = result.Tokens[0].Value;
        if (Read(text, isSeconds) is { } duration)
            return duration;
        var advice = text.Contains(':', StringComparison.Ordinal) ? " From 24 hours on, write a unit, as in 24h." : "";
        result.AddError($"'{text}': {Expected}.{advice}");
        return null;
    }

    public static TimeSpan? Read(string text, bool isSeconds)
    {
        if (text.Contains(':', StringComparison.Ordinal))
            return ReadClock(text);
        var parts = Parts().Match(isSeconds && text is [.., (>= '0' and <= '9') or '.'] ? $"{text}s" : text);
        var (numbers, units) = (parts.Groups["number"].Captures, parts.Groups["unit"].Captures);

        // In 1h30, the last number might be meant as minutes.
        if (!parts.Success || (numbers.Count > 1 && parts.Length > text.Length))
            return null;
        var seconds = numbers.Zip(units).Sum(part =>
            double.Parse(part.First.ValueSpan, CultureInfo.InvariantCulture) * SecondsIn(part.Second.Value));
        return seconds < 1e9 ? TimeSpan.FromSeconds(seconds) : null;
    }

    // .NET reads 23:00:00 as 23 hours, but 24:00:00 as 24 days. Days are meant only before a dot, or in four fields.
    private static TimeSpan? ReadClock(string text)
    {
        if (!TimeSpan.TryParse(text, CultureInfo.InvariantCulture, out var clock) || clock < TimeSpan.Zero)
            return null;
        var fields = text.Split(':');
        var meansDays = fields.Length == 4 || fields[0].Contains('.', StringComparison.Ordinal);
        return clock.Days == 0 || meansDays ? clock : null;
    }

    private static double SecondsIn(string unit) => unit switch
    {
        "ms" => 0.001,
        "s" => 1,
        "m" or "min" => 60,
        "h" => 3600,
        "d" => 86400,
        "w" => 7 * 86400,
        _ => double.NaN,
    };

    [GeneratedRegex(@"\A(?:(?<number>[0-9]+(?:\.[0-9]*)?|\.[0-9]+)(?<unit>[a-z]+))+\z")]
    private static partial Regex Parts();
}

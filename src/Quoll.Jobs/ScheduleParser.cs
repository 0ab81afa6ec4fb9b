using System.Globalization;
using Cronos;

namespace Quoll.Jobs;

/// <summary>Reads a schedule and its time zone, and explains those that it refuses.</summary>
internal static class ScheduleParser
{
    /// <exception cref="ArgumentException">The schedule or the zone is invalid.</exception>
    public static JobSchedule Parse(string schedule, string timeZone)
    {
        ArgumentNullException.ThrowIfNull(schedule);
        var fields = schedule.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries);
        var text = string.Join(' ', fields);
        if (!text.StartsWith('@') && fields.Length != 5)
        {
            throw Invalid(text, "It must have five fields (minute, hour, day of month, month, day of week), but has "
                + $"{fields.Length}. There is no field for seconds or years.");
        }

        var cron = ParseCron(text, fields);
        if (fields is [_, _, not ("*" or "?"), _, not ("*" or "?")])
        {
            throw Invalid(text, "It restricts both the day of month and the day of week, and cron programs disagree on "
                + "what that means. Write * for one of them. The first Monday of a month is MON#1.");
        }

        if (cron.GetNextOccurrence(DateTime.UnixEpoch) is null)
            throw Invalid(text, "It would never run, because none of its months has that day.");
        return new JobSchedule(text, cron, FindZone(timeZone));
    }

    private static CronExpression ParseCron(string text, string[] fields)
    {
        try
        {
            return CronExpression.Parse(text);
        }
        catch (MissingSeedException)
        {
            throw Invalid(text, "H for a random value is not supported. Write a number.");
        }
        catch (CronFormatException e)
        {
            throw Invalid(text, Explain(fields) ?? e.Message);
        }
    }

    private static string? Explain(string[] fields)
    {
        if (fields[0].StartsWith('@'))
        {
            return "Use a macro such as @hourly, @daily, @weekly, @monthly or @yearly, or five fields. "
                + "For every five minutes, write '*/5 * * * *'.";
        }

        if (StepOf(fields[0]) >= 60 || StepOf(fields[1]) >= 24)
            return "A step must be below 60 for minutes, and below 24 for hours. For every hour, write '0 * * * *'.";
        var names = fields.SelectMany(field => field.Split(',', '-')).Where(part => part.All(char.IsAsciiLetter));
        return names.Any(name => name.Length > 3) ? "Names of days and months have three letters, such as MON." : null;
    }

    private static int StepOf(string field) =>
        field.Split('/') is [_, var text] && int.TryParse(text, CultureInfo.InvariantCulture, out var step) ? step : 1;

    private static TimeZoneInfo FindZone(string name) => TimeZoneInfo.TryFindSystemTimeZoneById(name, out var zone)
        ? zone
        : throw new ArgumentException(
            $"The time zone '{name}' was not found on this machine. On Linux, install the package tzdata, and use a "
            + "name such as Europe/Berlin, with its capitals. On Windows, use a name that 'tzutil /l' lists.");

    private static ArgumentException Invalid(string text, string why) =>
        new($"The schedule '{text}' is invalid. {why}");
}

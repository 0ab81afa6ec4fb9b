using System.Globalization;
using Quoll.Protocol.Records;

namespace Quoll.Cli;

/// <summary>A znode's stat as zkCli writes it.</summary>
internal static class StatText
{
    public static string Write(Stat stat) => string.Create(CultureInfo.InvariantCulture, $"""
        cZxid = 0x{stat.Czxid:x}
        ctime = {Date(stat.Ctime)}
        mZxid = 0x{stat.Mzxid:x}
        mtime = {Date(stat.Mtime)}
        pZxid = 0x{stat.Pzxid:x}
        cversion = {stat.Cversion}
        dataVersion = {stat.Version}
        aclVersion = {stat.Aversion}
        ephemeralOwner = 0x{stat.EphemeralOwner:x}
        dataLength = {stat.DataLength}
        numChildren = {stat.NumChildren}
        """);

    public static string Utc(long milliseconds) => DateTimeOffset.FromUnixTimeMilliseconds(milliseconds).UtcDateTime
        .ToString("yyyy-MM-ddTHH:mm:ss.fffZ", CultureInfo.InvariantCulture);

    /// <summary>The time in the format of Java's <c>Date</c>.</summary>
    public static string Date(long milliseconds) => Local(milliseconds, "ddd MMM dd HH:mm:ss 'ZONE' yyyy");

    /// <summary>The time in Java's short format, as it is for the locale en-US.</summary>
    public static string ShortDate(long milliseconds) => Local(milliseconds, "M/d/yy, h:mm:ss tt 'ZONE'");

    private static string Local(long milliseconds, string format)
    {
        var local = TimeZoneInfo.ConvertTime(DateTimeOffset.FromUnixTimeMilliseconds(milliseconds), TimeZoneInfo.Local);
        return local.ToString(format.Replace("ZONE", ZoneOf(local), StringComparison.Ordinal), CultureInfo.InvariantCulture);
    }

    // The zone's abbreviation, such as CET or CEST; if it has none, the offset.
    private static string ZoneOf(DateTimeOffset local)
    {
        var name = TimeZoneInfo.Local.IsDaylightSavingTime(local) ? TimeZoneInfo.Local.DaylightName : TimeZoneInfo.Local.StandardName;
        return name.All(char.IsAsciiLetterUpper) ? name
            : local.Offset == TimeSpan.Zero ? "UTC"
            : local.ToString("'GMT'zzz", CultureInfo.InvariantCulture);
    }
}

using System.Text.RegularExpressions;

namespace Quoll.Tests;

/// <summary>Helps tests to run on each system, and in a temporary directory of any name.</summary>
internal static class Portability
{
    /// <summary>
    /// Doubles the backslashes of each path in the text that begins with the directory, as properties files, JAAS
    /// files and JSON require. Other backslashes stay as they are.
    /// </summary>
    public static string EscapePaths(string text, string directory) => Regex.Replace(
        text, Regex.Escape(directory) + @"[\\/\w.-]*", path => path.Value.Replace(@"\", @"\\"));

    public static void RequireSymbolicLinks() =>
        Assert.SkipWhen(OperatingSystem.IsWindows(), "Windows needs a privilege to create symbolic links");

    public static void RequireIanaTimeZones() =>
        Assert.SkipWhen(OperatingSystem.IsWindows(), "Windows knows no IANA time zones under invariant globalization");
}

using System.Diagnostics;
using System.Globalization;
using System.Text.RegularExpressions;
using Quoll.Protocol.Platform;

namespace Quoll.Tests.Protocol;

/// <summary>The code that differs by system. <c>tests/systems</c> runs the program on other systems.</summary>
public class PlatformTests
{
    // The calls on files are those that fail on Windows, or ignore errors elsewhere.
    [Theory]
    [InlineData(@"OperatingSystem\.Is|IsOSPlatform|(OS|Process)Architecture|""libc""|""kernel32|""/proc/")]
    [InlineData("UnixCreateMode|etUnixFileMode|RawSocketOption|DriveInfo|sendTrustInHandshake")]
    [InlineData(@"File\.Move\(.*overwrite|[fF]lushToDisk")]
    public void Only_the_platform_folders_depend_on_the_system(string calls) =>
        Repository.AssertNone(
            from file in Repository.CodeBelow("src")
            where !file.Path.StartsWith("src/Quoll.Protocol/Platform/", StringComparison.Ordinal)
            where !file.Path.StartsWith("src/Quoll.Cli/Platform/", StringComparison.Ordinal)
            from match in Regex.Matches(file.Text, calls)
            select $"{file.Path}: {match.Value}");

    [Fact]
    public void The_uptime_has_the_speed_of_other_clocks()
    {
        var outer = Stopwatch.StartNew();
        var start = Uptime.Nanoseconds();
        var inner = Stopwatch.StartNew();
        SpinWait.SpinUntil(() => inner.ElapsedMilliseconds >= 5);

        var passed = Uptime.Nanoseconds() - start;

        Assert.InRange(passed, 4_500_000, outer.Elapsed.TotalNanoseconds * 1.1);
    }

    [Fact]
    public void The_limit_of_open_files_is_the_one_that_Linux_shows()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "other systems have no /proc");
        var shown = Regex.Match(File.ReadAllText("/proc/self/limits"), "Max open files +([0-9]+)").Groups[1].Value;

        Assert.Equal(long.Parse(shown, CultureInfo.InvariantCulture), SystemFacts.MaxOpenFiles());
    }
}

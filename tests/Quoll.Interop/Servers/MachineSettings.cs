using System.Runtime.InteropServices;

namespace Quoll.Interop.Servers;

/// <summary>The settings of the machine and of the user that would change the results of tests.</summary>
internal static class MachineSettings
{
    /// <summary>Replaces them with fixed values, which every program that a test starts inherits.</summary>
    public static void Replace()
    {
        // Without a locale, Java prints "?" for each character outside ASCII. With a foreign one, Java, bash and the
        // .NET SDK translate their messages, and sort and write numbers differently.
        Environment.SetEnvironmentVariable("LC_ALL", "C.UTF-8");
        Environment.SetEnvironmentVariable("LANGUAGE", null);
        Environment.SetEnvironmentVariable("DOTNET_CLI_UI_LANGUAGE", null);

        // Commands print local times, and "quoll cron" warns if the machine's zone is not that of the schedule.
        Environment.SetEnvironmentVariable("TZ", "UTC");
        TimeZoneInfo.ClearCachedData();

        // This is umask 022. Some tests run a program as another user, who must be able to read their files.
        if (!OperatingSystem.IsWindows())
            _ = SetCreationMask(UnixFileMode.GroupWrite | UnixFileMode.OtherWrite);
    }

    [DllImport("libc", EntryPoint = "umask")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern UnixFileMode SetCreationMask(UnixFileMode mask);
}

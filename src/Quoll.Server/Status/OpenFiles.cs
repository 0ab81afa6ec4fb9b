using System.Diagnostics;
using System.Globalization;

namespace Quoll.Server.Status;

/// <summary>The number of open files and sockets of this process, and its limit; -1 if the system does not report them.</summary>
internal readonly record struct OpenFiles(int Open, long Max)
{
    private const string Limit = "Max open files";

    public static OpenFiles Count()
    {
        if (!OperatingSystem.IsLinux())
            return new OpenFiles(Process.GetCurrentProcess().HandleCount, -1);
        var line = File.ReadLines("/proc/self/limits").First(limit => limit.StartsWith(Limit, StringComparison.Ordinal));
        var fields = line[Limit.Length..].Split(' ', StringSplitOptions.RemoveEmptyEntries);
        var isKnown = long.TryParse(fields[0], NumberStyles.None, CultureInfo.InvariantCulture, out var max);
        return new OpenFiles(Directory.GetFileSystemEntries("/proc/self/fd").Length, isKnown ? max : -1);
    }
}

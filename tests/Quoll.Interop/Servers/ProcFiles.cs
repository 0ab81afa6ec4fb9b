using System.Globalization;

namespace Quoll.Interop.Servers;

/// <summary>Reads the state of processes from Linux's <c>/proc</c>.</summary>
internal static class ProcFiles
{
    public static int Sockets(int process)
    {
        var count = 0;
        foreach (var descriptor in new DirectoryInfo($"/proc/{process}/fd").EnumerateFileSystemInfos())
        {
            if (TargetOf(descriptor)?.StartsWith("socket:", StringComparison.Ordinal) == true)
                count++;
        }

        return count;
    }

    /// <summary>
    /// Returns the ports on which a process accepts connections or datagrams, in its own network namespace. A trial
    /// connection would not show who listens, and the server would count it as a failed handshake.
    /// </summary>
    public static HashSet<int> ListeningPorts(int process)
    {
        const string Listening = "0A";
        var own = new DirectoryInfo($"/proc/{process}/fd").EnumerateFileSystemInfos().Select(TargetOf).ToHashSet();

        // The kernel lists listeners before connections, of which there may be thousands.
        var streams = ((string[])["tcp", "tcp6"]).SelectMany(name => Rows(name).TakeWhile(row => row[3] == Listening));
        return
        [
            .. streams.Concat(Rows("udp")).Concat(Rows("udp6"))
                .Where(row => own.Contains($"socket:[{row[9]}]"))
                .Select(row => Convert.ToInt32(row[1].Split(':')[1], 16)),
        ];

        // A row has the local address in column 1, the state in column 3, and the inode in column 9.
        IEnumerable<string[]> Rows(string table)
        {
            var path = $"/proc/{process}/net/{table}";
            var lines = File.Exists(path) ? File.ReadLines(path).Skip(1) : [];
            return lines.Select(line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries));
        }
    }

    public static long ResidentBytes(int process)
    {
        var line = File.ReadLines($"/proc/{process}/status").Single(line => line.StartsWith("VmRSS:", StringComparison.Ordinal));
        var words = line.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries);
        return long.Parse(words[1], CultureInfo.InvariantCulture) * 1024;
    }

    /// <summary>The most resident memory that the process has had; 0 if it has ended.</summary>
    public static long PeakResidentBytes(int process) =>
        TextOf($"/proc/{process}/status")?.Split("VmHWM:") is [_, var rest]
            ? long.Parse(rest.Split("kB")[0], CultureInfo.InvariantCulture) * 1024
            : 0;

    public static int Threads(int process, string name) =>
        Directory.GetDirectories($"/proc/{process}/task").Count(thread => TextOf($"{thread}/comm") == $"{name}\n");

    public static bool IsStopped(int process) =>
        Directory.GetDirectories($"/proc/{process}/task").All(thread => StateOf(thread) is null or 'T');

    /// <summary>True if all threads wait: the process has done what it can with its input.</summary>
    public static bool IsIdle(int process) =>
        Directory.GetDirectories($"/proc/{process}/task").All(thread => StateOf(thread) is null or 'S');

    /// <summary>The processes that a process has started, the oldest first.</summary>
    public static IReadOnlyList<int> Children(int process) =>
    [
        .. Directory.GetDirectories("/proc")
            .Where(directory => char.IsAsciiDigit(Path.GetFileName(directory)[0]) && ParentOf(directory) == process)
            .Select(directory => int.Parse(Path.GetFileName(directory), CultureInfo.InvariantCulture))
            .Order(),
    ];

    private static char? StateOf(string thread) => StatOf(thread)?[0][0];

    private static int? ParentOf(string process) =>
        StatOf(process) is [_, var parent, ..] ? int.Parse(parent, CultureInfo.InvariantCulture) : null;

    // The state and the fields after it; null if the task has ended. The name before them is in brackets and may contain any character.
    private static string[]? StatOf(string task) =>
        TextOf($"{task}/stat") is { } text ? text[(text.LastIndexOf(')') + 2)..].Split(' ') : null;

    private static string? TextOf(string file)
    {
        try
        {
            return File.ReadAllText(file);
        }
        catch (IOException)
        {
            return null;
        }
    }

    // Returns null if the descriptor was closed after it was listed.
    private static string? TargetOf(FileSystemInfo descriptor)
    {
        try
        {
            return descriptor.LinkTarget;
        }
        catch (IOException)
        {
            return null;
        }
    }
}

using System.Runtime.InteropServices;

namespace Quoll.Protocol.Platform;

/// <summary>Finds out, without writing, why a write would fail. Permissions are checked only on Linux.</summary>
internal static class WriteAccess
{
    private const int Denied = 13;
    private const int ReadOnlyFileSystem = 30;

    /// <summary>Why the directory cannot be created or written to; null if no reason is known.</summary>
    public static string? ObstacleToDirectory(string path)
    {
        if (Directory.Exists(path))
            return Refusal(path);
        if (!Path.Exists(path))
            return Path.GetDirectoryName(path) is { } parent ? ObstacleToDirectory(parent) : null;
        return new FileInfo(path).LinkTarget is { } target
            ? $"{path} is a link to {target}, which is missing or not a directory. Is its disk mounted?"
            : $"{path} is not a directory";
    }

    /// <summary>Why the file cannot be created or written to; null if no reason is known.</summary>
    public static string? ObstacleToFile(string path)
    {
        if (Directory.Exists(path))
            return $"{path} is a directory";
        return File.Exists(path) ? Refusal(path) : ObstacleToDirectory(Path.GetDirectoryName(Path.GetFullPath(path))!);
    }

    // Other errors say nothing about the file: some container runtimes forbid the call itself.
    private static string? Refusal(string path)
    {
        const int Write = 2, AsEffectiveUser = 0x200;
        if (!OperatingSystem.IsLinux() || Libc.Access(Libc.CurrentDirectory, path, Write, AsEffectiveUser) == 0)
            return null;
        return Libc.LastError is Denied or ReadOnlyFileSystem
            ? $"{path}: {Marshal.GetLastPInvokeErrorMessage()}"
            : null;
    }
}

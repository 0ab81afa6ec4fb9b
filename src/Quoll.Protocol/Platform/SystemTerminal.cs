namespace Quoll.Protocol.Platform;

/// <summary>The differences between the systems' terminals.</summary>
internal static class SystemTerminal
{
    private const int Output = -11;
    private const int Errors = -12;
    private const int ProcessedOutput = 1;
    private const int VirtualTerminal = 4;

    public static string DefaultEditor => OperatingSystem.IsWindows() ? "notepad" : "vi";

    /// <summary>The classic console of Windows prints escape codes as text, unless a program enables them.</summary>
    public static void EnableEscapeCodes()
    {
        if (!OperatingSystem.IsWindows())
            return;
        foreach (var console in new[] { Output, Errors }.Select(Kernel32.GetStdHandle))
        {
            // A file or a pipe has no mode.
            if (Kernel32.GetConsoleMode(console, out var mode) != 0)
                _ = Kernel32.SetConsoleMode(console, mode | ProcessedOutput | VirtualTerminal);
        }
    }
}

using System.Diagnostics;
using System.Runtime.InteropServices;

namespace Quoll.Cli.Platform;

/// <summary>Signals that Linux and macOS have, and Windows lacks.</summary>
internal static class ProcessSignals
{
    public const int Kill = 9;
    public const int Terminate = 15;
    private const PosixSignal FileTooLarge = (PosixSignal)25;

    public static bool CanAskToEnd => !OperatingSystem.IsWindows();

    /// <summary>Sends SIGTERM. False if the process did not get it.</summary>
    /// <remarks>The number of a process that has ended may belong to another one.</remarks>
    public static bool TryAskToEnd(Process process) =>
        !OperatingSystem.IsWindows() && !process.HasExited && ProcessCalls.Signal(process.Id, Terminate) == 0;

    /// <summary>Ignores SIGXFSZ until the result is disposed of.</summary>
    public static IDisposable? IgnoreFileTooLarge() => OperatingSystem.IsWindows()
        ? null
        : PosixSignalRegistration.Create(FileTooLarge, context => context.Cancel = true);
}

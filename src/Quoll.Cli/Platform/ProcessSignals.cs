using System.Runtime.InteropServices;

namespace Quoll.Cli.Platform;

/// <summary>Signals that Linux and macOS have, and Windows lacks.</summary>
internal static class ProcessSignals
{
    public const int Kill = 9;
    public const int Terminate = 15;
    private const PosixSignal FileTooLarge = (PosixSignal)25;

    public static int Child => OperatingSystem.IsLinux() ? 17 : 20;

    public static bool CanAskToEnd => !OperatingSystem.IsWindows();

    /// <summary>
    /// The signals that end a process by default, but neither ask it to end nor report a fault: SIGALRM, SIGXCPU,
    /// SIGXFSZ, SIGVTALRM, SIGPROF, SIGUSR1 and SIGUSR2; on Linux also SIGSTKFLT, SIGIO and SIGPWR.
    /// </summary>
    public static IEnumerable<PosixSignal> Incidental()
    {
        int[] ofLinux = [14, 24, 25, 26, 27, 10, 12, 16, 29, 30], ofMac = [14, 24, 25, 26, 27, 30, 31];
        var numbers = OperatingSystem.IsLinux() ? ofLinux : ofMac;
        return OperatingSystem.IsWindows() ? [] : numbers.Select(number => (PosixSignal)number);
    }

    /// <summary>Sends SIGTERM. False if the process did not get it.</summary>
    /// <remarks>The number of a process that has ended may belong to another one.</remarks>
    public static bool TryAskToEnd(IChildProcess process) =>
        CanAskToEnd && !process.Exit.IsCompleted && ProcessCalls.Signal(process.Id, Terminate) == 0;

    /// <summary>Ignores SIGXFSZ until the result is disposed of.</summary>
    public static IDisposable? IgnoreFileTooLarge() => OperatingSystem.IsWindows()
        ? null
        : PosixSignalRegistration.Create(FileTooLarge, context => context.Cancel = true);

    /// <summary>If the caller ignores SIGCHLD, so does this process, and .NET never learns of a child's exit.</summary>
    /// <remarks>Call this before .NET installs its handler, which it does at the first use of the console.</remarks>
    public static void StopIgnoringChildren()
    {
        const int Default = 0, Ignored = 1;
        var action = new nint[ProcessCalls.ActionSize];
        if (!OperatingSystem.IsWindows() && ProcessCalls.ChangeAction(Child, default, action) == 0
            && action[0] == Ignored)
        {
            _ = ProcessCalls.SetHandler(Child, Default);
        }
    }
}

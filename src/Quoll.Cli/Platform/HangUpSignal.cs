using System.Runtime.InteropServices;

namespace Quoll.Cli.Platform;

/// <summary>Remembers SIGHUP until the server can reload, which it cannot during its start.</summary>
internal sealed class HangUpSignal : IDisposable
{
    private const int Number = 1;

    private readonly PosixSignalRegistration? _registration;
    private int _hasArrived;

    // On Windows, the signal means that the console closes.
    public HangUpSignal() => _registration =
        OperatingSystem.IsWindows() ? null : PosixSignalRegistration.Create(PosixSignal.SIGHUP, OnSignal);

    /// <summary>
    /// Installs a handler without effect, for the time before and after an instance. Ignoring the signal would not do:
    /// .NET never reports a signal that is ignored, as it is under <c>nohup</c>.
    /// </summary>
    public static void Disarm()
    {
        if (OperatingSystem.IsWindows())
            return;
        if (NativeLibrary.TryGetExport(NativeLibrary.GetMainProgramHandle(), "getpid", out var harmless))
            _ = ProcessCalls.SetHandler(Number, harmless);
    }

    /// <summary>True if the signal has arrived since the last call.</summary>
    public bool Take() => Interlocked.Exchange(ref _hasArrived, 0) != 0;

    public void Dispose() => _registration?.Dispose();

    private void OnSignal(PosixSignalContext context)
    {
        context.Cancel = true;
        Volatile.Write(ref _hasArrived, 1);
    }
}

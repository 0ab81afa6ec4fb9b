using System.ComponentModel;
using System.Runtime.InteropServices;
using System.Runtime.Versioning;
using Quoll.Protocol.Platform;

namespace Quoll.Cli.Platform;

/// <summary>A program on Linux. Until it has exited, a thread reaps all children, including adopted orphans.</summary>
[SupportedOSPlatform("linux")]
internal sealed class SpawnedProcess : IChildProcess
{
    private const int AllChildren = 0;
    private const int Exited = 0x4;
    private const int LeaveWaitable = 0x1000000;

    private readonly TaskCompletionSource<int> _exit = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly nint[] _childAction = new nint[ProcessCalls.ActionSize];
    private readonly TerminalModes? _modesOfPrompt;
    private readonly PosixSignalRegistration _continuation;
    private volatile bool _isDisposed;

    public SpawnedProcess(ProgramStart start)
    {
        // After Ctrl+Z and fg, .NET would reset the terminal, which now belongs to the program.
        _continuation = PosixSignalRegistration.Create(PosixSignal.SIGCONT, context => context.Cancel = true);

        // As process 1 of a container, .NET's handler would reap the program, and discard its exit code.
        _ = ProcessCalls.ChangeAction(ProcessSignals.Child, new nint[ProcessCalls.ActionSize], _childAction);
        if (start.IsAtPrompt)
        {
            _modesOfPrompt = TerminalModes.Read();
            InheritedState.OfProcess.Terminal?.Apply();
        }

        var started = new TaskCompletionSource<int>();
        new Thread(() => Run(start, started)) { IsBackground = true, Name = "Child process" }.Start();
        try
        {
            Id = started.Task.GetAwaiter().GetResult();
        }
        catch
        {
            Dispose();
            throw;
        }
    }

    public int Id { get; }

    public Task<int> Exit => _exit.Task;

    public void Kill()
    {
        const int NoSuchProcess = 3;
        if (!Exit.IsCompleted && ProcessCalls.Signal(Id, ProcessSignals.Kill) != 0 && Libc.LastError != NoSuchProcess)
            throw new Win32Exception(Libc.LastError);
    }

    public void Dispose()
    {
        _isDisposed = true;
        _modesOfPrompt?.Apply();
        _ = ProcessCalls.ChangeAction(ProcessSignals.Child, _childAction, default);
        _continuation.Dispose();
    }

    private static int ExitCodeOf(int status)
    {
        var signal = status & 0x7f;
        return signal == 0 ? (status >> 8) & 0xff : 128 + signal;
    }

    // The thread that waits also starts the program. A program can ask for a signal at its parent's death
    // (PR_SET_PDEATHSIG), and Linux sends it as soon as that thread ends.
    private void Run(ProgramStart start, TaskCompletionSource<int> started)
    {
        try
        {
            var id = ProgramSpawn.Start(start);
            started.SetResult(id);
            ReapUntilExit(id);
        }
        catch (Win32Exception e)
        {
            (started.Task.IsCompleted ? _exit : started).SetException(e);
        }
    }

    // Waiting and reaping are separate steps, so that the thread of an abandoned program never reaps a later one.
    private void ReapUntilExit(int id)
    {
        Span<int> info = stackalloc int[32];
        while (true)
        {
            var hasFailed = ProcessCalls.WaitForChild(AllChildren, 0, info, Exited | LeaveWaitable) != 0;
            if (hasFailed && Libc.LastError != Libc.Interrupted)
                throw new Win32Exception(Libc.LastError);
            if (_isDisposed)
                return;
            if (ProcessCalls.ReapAny(out var status) == id)
            {
                _exit.SetResult(ExitCodeOf(status));
                return;
            }
        }
    }
}

using System.Diagnostics;
using System.Runtime.InteropServices;
using System.Runtime.Versioning;

namespace Quoll.Protocol.Platform;

/// <summary>Starts a program on Linux, and finds all processes that descend from it.</summary>
/// <remarks>
/// This process becomes a subreaper, so it adopts the job's orphans, which would otherwise go to init. A process group
/// would not do, because a program outside the foreground group cannot read from the terminal.
/// </remarks>
internal sealed class JobProcesses : IDisposable
{
    private const int SetChildSubreaper = 36;
    private const int AnyChild = 0;
    private const int OneChild = 1;
    private const int ExitedNoHang = 0x4 | 0x1;
    private const int LeaveWaitable = 0x1000000;

    /// <summary>The descendants of an earlier job, or of a script that has replaced itself with this program.</summary>
    private readonly HashSet<(int Id, long StartTime)> _strangers;
    private readonly int _session;
    private readonly int _programId;
    private readonly PosixSignalRegistration _reaping;

    [SupportedOSPlatform("linux")]
    public JobProcesses(ProcessStartInfo start)
    {
        var all = ProcessEntry.List();
        _session = all.Single(process => process.Id == Environment.ProcessId).Session;
        _strangers = [.. Descendants(all, _ => true).Select(process => (process.Id, process.StartTime))];
        if (Libc.ProcessControl(SetChildSubreaper, 1, 0, 0, 0) != 0)
            throw Libc.Failure("prctl(PR_SET_CHILD_SUBREAPER)");
        Program = Process.Start(start)!;
        _programId = Program.Id;
        _reaping = PosixSignalRegistration.Create(PosixSignal.SIGCHLD, _ => ReapAdopted());
        ReapAdopted();
    }

    public Process Program { get; }

    /// <summary>The job's running processes, without the daemons that it has started.</summary>
    public List<ProcessEntry> List() =>
        Descendants(ProcessEntry.List(), process => !IsStranger(process) && !IsDaemon(process));

    /// <summary>Sends a signal to each of these processes. The next list shows those that did not get it.</summary>
    public void Signal(int signal) => List().ForEach(process => _ = Libc.Signal(process.Id, signal));

    public void Dispose()
    {
        _ = Libc.ProcessControl(SetChildSubreaper, 0, 0, 0, 0);
        _reaping.Dispose();
        ReapAdopted();
    }

    // Parents come before their children. The children of a process that is left out are left out, too.
    private static List<ProcessEntry> Descendants(List<ProcessEntry> all, Func<ProcessEntry, bool> isIncluded)
    {
        var children = all.Where(process => process.Id != Environment.ProcessId).ToLookup(process => process.Parent);
        var found = children[Environment.ProcessId].Where(isIncluded).ToList();
        for (var next = 0; next < found.Count; next++)
            found.AddRange(children[found[next].Id].Where(isIncluded));
        return found;
    }

    private bool IsStranger(ProcessEntry process) => _strangers.Contains((process.Id, process.StartTime));

    // If the program itself has begun a session, as under setsid, that session is still the job.
    private bool IsDaemon(ProcessEntry process) =>
        process.Parent == Environment.ProcessId && process.Session != _session && process.Session != _programId;

    // .NET reaps the program, and ends this process if somebody else has done that.
    private void ReapAdopted()
    {
        // A siginfo_t has 128 bytes. The child's id follows three numbers, at the alignment of a pointer.
        Span<int> info = stackalloc int[32];
        var idAt = IntPtr.Size == 8 ? 4 : 3;
        while (true)
        {
            info.Clear();
            if (Libc.WaitForChild(AnyChild, 0, info, ExitedNoHang | LeaveWaitable) != 0)
                return;
            if (info[idAt] == 0 || info[idAt] == _programId)
                return;
            _ = Libc.WaitForChild(OneChild, info[idAt], info, ExitedNoHang);
        }
    }
}

using System.Diagnostics;
using System.Text;

namespace Quoll.Cli.Platform;

/// <summary>A program that .NET starts, on other systems than Linux.</summary>
internal sealed class PortableProcess : IChildProcess
{
    private readonly Process _process;

    public PortableProcess(ProgramStart start)
    {
        // .NET would search its own folder for a relative path.
        var file = OperatingSystem.IsWindows() ? start.Files[0] : Path.GetFullPath(start.Files[0]);
        var info = new ProcessStartInfo(file, start.Words[1..]);
        info.Environment.Clear();
        foreach (var parts in start.AllVariables().Select(entry => Encoding.UTF8.GetString(entry).Split('=', 2)))
            info.Environment[parts[0]] = parts[1];
        _process = Process.Start(info)!;
        Exit = WaitAsync();
    }

    public int Id => _process.Id;

    public Task<int> Exit { get; }

    /// <summary>Also kills its descendants.</summary>
    public void Kill() => _process.Kill(entireProcessTree: true);

    public void Dispose() => _process.Dispose();

    private async Task<int> WaitAsync()
    {
        await _process.WaitForExitAsync();
        return _process.ExitCode;
    }
}

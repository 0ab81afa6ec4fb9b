using System.ComponentModel;

namespace Quoll.Cli.Platform;

/// <summary>A job's program, or an editor. Only one runs at a time. Disposing of it does not end it.</summary>
internal interface IChildProcess : IDisposable
{
    int Id { get; }

    /// <summary>The exit code; 128 plus the signal's number if a signal has ended the process.</summary>
    Task<int> Exit { get; }

    /// <exception cref="Win32Exception">The program cannot be started.</exception>
    static IChildProcess Start(ProgramStart start) =>
        OperatingSystem.IsLinux() ? new SpawnedProcess(start) : new PortableProcess(start);

    /// <exception cref="Win32Exception">The process belongs to another user.</exception>
    void Kill();
}

namespace Quoll.Cli;

/// <summary>Why a job has ended.</summary>
internal enum LockedJobEnd
{
    /// <summary>The program ended by itself. Its children may still run, unless a signal has ended it.</summary>
    ByItself,

    /// <summary>The job was stopped at the caller's request. The lock may have been lost as well.</summary>
    Stopped,

    /// <summary>The job was stopped because the lock was lost.</summary>
    LockLost,
}

/// <summary>The result of <see cref="LockedJob.RunAsync"/>.</summary>
/// <param name="End">Why the job has ended.</param>
/// <param name="ExitCode">The program's exit code, which can be 0 although the job was stopped.</param>
internal readonly record struct LockedJobResult(LockedJobEnd End, int ExitCode);

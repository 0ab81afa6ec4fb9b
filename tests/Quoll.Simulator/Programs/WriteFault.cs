namespace Quoll.Simulator.Programs;

/// <summary>A fault that hits one write of a process.</summary>
public enum WriteFault
{
    /// <summary>The process crashes, and the write never reaches a server.</summary>
    CrashBefore,

    /// <summary>The server applies the write, and the process crashes before it reads the reply.</summary>
    CrashAfter,

    /// <summary>The connection breaks, and the write never reaches a server.</summary>
    RequestLost,

    /// <summary>The server applies the write, and the connection breaks before the reply arrives.</summary>
    ReplyLost,

    /// <summary>The process reads the reply only after a pause, in which its lease or its session may end.</summary>
    PauseBeforeReply,
}

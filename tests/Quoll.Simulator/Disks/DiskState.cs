namespace Quoll.Simulator.Disks;

/// <summary>What a voter finds on its disk when the ensemble starts again.</summary>
public enum DiskState
{
    Intact,

    /// <summary>The server has stopped before the others.</summary>
    Lagging,

    Empty,

    /// <summary>All files as they were at one earlier moment.</summary>
    OlderCopy,

    /// <summary>The files were copied one after the other, while the server wrote to them.</summary>
    FileByFileCopy,

    /// <summary>The end of the newest log is missing.</summary>
    ShortLog,

    NoLog,
}

namespace Quoll.Core;

/// <summary>Why a server has stopped leading, following or observing.</summary>
internal enum EndCause
{
    /// <summary>A leader has found no quorum, or has lost it.</summary>
    NoQuorum,

    /// <summary>The election went on, and chose another server.</summary>
    Outvoted,

    /// <summary>The epoch cannot be used: a server has promised a newer one, or its zxids have run out.</summary>
    Epoch,

    /// <summary>This server's disk hangs, is full, or cannot keep up.</summary>
    Disk,

    /// <summary>The leader has stepped down on purpose.</summary>
    Handover,

    Reconfig,

    /// <summary>A connection to the master was closed, or could not be opened.</summary>
    Disconnected,

    Silence,

    /// <summary>The master's history or tree does not fit this server's.</summary>
    History,

    InvalidData,

    /// <summary>An operator has run <c>quoll rejoin</c>.</summary>
    Rejoin,
}

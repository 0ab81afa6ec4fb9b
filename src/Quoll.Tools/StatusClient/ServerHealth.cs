namespace Quoll.Tools.StatusClient;

/// <summary>Whether a server works, or else its most serious problem.</summary>
internal enum ServerHealth
{
    Unreachable,

    /// <summary>The server closed the connection without a reply, as a TLS port does to a plaintext client.</summary>
    NeedsTls,

    NoQuorum,

    /// <summary>The server has a role, but answers no requests because its lease has ended.</summary>
    NoLease,

    /// <summary>The disk of the log or of the data directory is full.</summary>
    DiskFull,

    DiskHung,
    Healthy,
}

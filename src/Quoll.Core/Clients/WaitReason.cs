namespace Quoll.Core.Clients;

/// <summary>Why a request waits, in its socket or in the server.</summary>
internal enum WaitReason
{
    None,

    /// <summary>This server's disk has not synced a transaction.</summary>
    Disk,

    /// <summary>A change is not committed yet, or the server has no lease.</summary>
    Quorum,

    /// <summary>The server waits for a new leader.</summary>
    Election,

    /// <summary>The server stops, hands over, or sheds this connection.</summary>
    Draining,

    /// <summary>The memory for replies, or for large requests, is used up.</summary>
    Budget,

    RateLimit,

    /// <summary>Too many requests are under way, or the current step has done enough work.</summary>
    Busy,

    /// <summary>The session is being created or resumed, or a Kerberos ticket is being checked.</summary>
    Login,

    /// <summary>The audit log takes no more records.</summary>
    Audit,
}

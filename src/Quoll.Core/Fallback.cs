namespace Quoll.Core;

/// <summary>Why a server closes connections at an election, instead of keeping them.</summary>
internal enum Fallback
{
    /// <summary>The client needs the rest of its session's timeout to find another server.</summary>
    Timeout,

    /// <summary>The history was truncated, replaced or read again: the replies that wait may be wrong.</summary>
    HistoryReplaced,

    /// <summary>The server has rejoined the epoch in which its requests may still be under way.</summary>
    SameEpoch,

    /// <summary>A leader may have resumed a session elsewhere without a transaction.</summary>
    MovesNotLogged,

    /// <summary>
    /// The znode of the ensemble configuration has changed without a transaction, so no watch has fired.
    /// </summary>
    ConfigChanged,

    /// <summary>Too many replies and events wait.</summary>
    BufferFull,

    /// <summary>Clients may have used ClickHouse's extensions, which the new leader does not take.</summary>
    ExtensionsEnded,

    /// <summary>The client relies on a path of <c>inheritAcls</c> that the new leader lacks.</summary>
    InheritanceEnded,
}

namespace Quoll.Core;

/// <summary>
/// Why a client's connection has ended. The names are the labels of a metric, and the server's <c>CloseMessage</c>
/// explains each value.
/// </summary>
internal enum CloseReason
{
    // The client and its session
    ClientLeft,
    SessionEnded,
    SessionMoved,
    SessionOverdue,
    UnknownSession,
    WrongPassword,
    NoSession,
    HalfClosed,
    Abandoned,
    ClientAhead,

    // Invalid requests and logins
    MalformedRequest,
    UnknownOperation,
    RequestTooLong,
    LoginFailed,
    UserRevoked,

    // The state of the server
    NotServing,
    NoLease,
    Election,
    ReadOnly,
    DiskFull,
    Stopping,
    Shed,
    InheritanceEnded,
    Throttled,

    // Memory
    SessionsFull,
    ConnectionsFull,
    ShedForMemory,
    TooManyWatches,
    RepliesOverLimit,
    NoMemoryForReplies,
    StalledReader,
    UnfinishedRequest,
    NoMemoryForRequest,

    // Only the real server has the following, because they concern its sockets.
    TooManyConnections,
    NoFileDescriptors,
    NoMemoryForSocket,
    TlsRequired,
    TlsFailed,
    InvalidRecord,
    UnreadCommand,
}

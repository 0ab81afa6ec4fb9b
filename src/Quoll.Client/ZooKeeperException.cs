using Quoll.Protocol;

namespace Quoll.Client;

/// <summary>The effect of a failed request on the server, as far as the client knows.</summary>
public enum RequestOutcome
{
    /// <summary>The request was not sent. It is safe to repeat it.</summary>
    NotSent,

    /// <summary>The request was sent, but its answer was lost: a change may or may not have been made.</summary>
    Unknown,

    /// <summary>The server rejected the request and changed nothing.</summary>
    Refused,
}

/// <summary>A failed request. Errors that callers often handle have exceptions of their own.</summary>
public class ZooKeeperException : Exception
{
    public ZooKeeperException(ErrorCode error, RequestOutcome outcome, string? path, string message)
        : this(error, outcome, path, message, null)
    {
    }

    internal ZooKeeperException(ErrorCode error, RequestOutcome outcome, string? path, string message, Exception? inner)
        : base(message, inner) => (Error, Outcome, Path) = (error, outcome, path);

    /// <summary>The protocol's error code.</summary>
    public ErrorCode Error { get; }

    /// <summary>The effect of the request on the server, as far as the client knows.</summary>
    public RequestOutcome Outcome { get; }

    /// <summary>The path of the request; null if it has none.</summary>
    public string? Path { get; }
}

/// <summary>The znode does not exist; or, for a create, its parent does not.</summary>
public sealed class NoNodeException(string? path, string message)
    : ZooKeeperException(ErrorCode.NoNode, RequestOutcome.Refused, path, message);

/// <summary>The znode exists already.</summary>
public sealed class NodeExistsException(string? path, string message)
    : ZooKeeperException(ErrorCode.NodeExists, RequestOutcome.Refused, path, message);

/// <summary>The znode does not have the expected version.</summary>
public sealed class BadVersionException(string? path, string message)
    : ZooKeeperException(ErrorCode.BadVersion, RequestOutcome.Refused, path, message);

/// <summary>The znode has children and cannot be deleted.</summary>
public sealed class NotEmptyException(string? path, string message)
    : ZooKeeperException(ErrorCode.NotEmpty, RequestOutcome.Refused, path, message);

/// <summary>The ACL does not allow the request; or, if <see cref="ZooKeeperException.Error"/> is <see cref="ErrorCode.AuthFailed"/>, the
/// server rejected the credentials.</summary>
public sealed class NoAuthException(ErrorCode error, string? path, string message)
    : ZooKeeperException(error, RequestOutcome.Refused, path, message);

/// <summary>The connection was lost before the answer arrived; or the request waited behind a change whose answer was lost. The session may
/// still exist.</summary>
public sealed class ConnectionLossException(RequestOutcome outcome, string? path, string message)
    : ZooKeeperException(ErrorCode.ConnectionLoss, outcome, path, message)
{
    /// <summary>True if the request was longer than servers accept by default.</summary>
    internal bool IsOversized { get; init; }
}

/// <summary>The request's session has ended. Its ephemeral znodes are deleted, or soon will be. If the client was disposed of, the inner
/// exception is an <see cref="ObjectDisposedException"/>.</summary>
public sealed class SessionExpiredException : ZooKeeperException
{
    public SessionExpiredException(RequestOutcome outcome, string? path, string message)
        : this(outcome, path, message, null)
    {
    }

    internal SessionExpiredException(RequestOutcome outcome, string? path, string message, ObjectDisposedException? inner)
        : base(ErrorCode.SessionExpired, outcome, path, message, inner)
    {
    }
}

/// <summary>No answer arrived within <see cref="ZooKeeperClientOptions.RequestTimeout"/>.</summary>
public sealed class RequestTimeoutException(RequestOutcome outcome, string? path, string message)
    : ZooKeeperException(ErrorCode.RequestTimeout, outcome, path, message);

/// <summary>The server rejected a whole transaction because of one of its operations.</summary>
public sealed class TransactionFailedException(ErrorCode error, int failedIndex, string? path, string message)
    : ZooKeeperException(error, RequestOutcome.Refused, path, message)
{
    /// <summary>The index of the failed operation, from 0.</summary>
    public int FailedIndex { get; } = failedIndex;
}

/// <summary>The caller cancelled the request.</summary>
public sealed class RequestCanceledException(RequestOutcome outcome, string message, CancellationToken token)
    : OperationCanceledException(message, token)
{
    /// <summary>The effect of the request on the server, as far as the client knows.</summary>
    public RequestOutcome Outcome { get; } = outcome;
}

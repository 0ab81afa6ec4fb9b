using System.Buffers.Binary;
using System.Text;
using Microsoft.Extensions.Logging;
using Quoll.Core;
using static Microsoft.Extensions.Logging.LogLevel;

namespace Quoll.Server.Clients;

/// <summary>
/// The log message of each <see cref="CloseReason"/>. The build fails if a reason has no case here. A reason has the
/// level Debug if it is routine, or if another message already reports it, such as that of an election.
/// </summary>
internal readonly record struct CloseMessage(int Id, LogLevel Level, string Text)
{
    private const int RefusalId = 16;
    private const string NoMemory = "the memory for connections is used up; see docs/operate/memory.md";

    /// <summary>Refusals also go to the audit log.</summary>
    public bool IsRefusal => Id == RefusalId;

    /// <param name="reason">The reason.</param>
    /// <param name="value">The number that belongs to the reason, such as an opcode or a size.</param>
    /// <param name="detail">For a limit on connections, or a failure of TLS: which one.</param>
    /// <param name="maxFrame">The value of <c>jute.maxbuffer</c>.</param>
    public static CloseMessage Of(CloseReason reason, long value, string detail, int maxFrame) => reason switch
    {
        CloseReason.ClientLeft => new(760, Debug, "the client has disconnected, or the connection is broken"),
        CloseReason.SessionEnded => new(761, Debug, "the session was closed, or has expired"),
        CloseReason.SessionMoved => new(762, Debug, "the session was resumed on another connection"),
        CloseReason.SessionOverdue => new(763, Information, "the session was not renewed within its timeout"),
        CloseReason.UnknownSession => new(24, Information,
            "the session has ended or is unknown, or the session password is wrong"),
        CloseReason.WrongPassword => new(764, Warning,
            "another connection tried to resume the session with a wrong password. A session secret prevents this "
            + "disconnect; see docs/operate/security.md"),
        CloseReason.NoSession => new(765, Information, "it did not open a session within nio.sessionlessCnxnTimeout"),
        CloseReason.HalfClosed => new(780, Information,
            "the client half-closed the connection, and did not read the remaining replies within "
            + "nio.sessionlessCnxnTimeout"),
        CloseReason.Abandoned => new(782, Information,
            "the client resumed its session, but closed the connection before the answer, so its writes were not run"),
        CloseReason.ClientAhead => new(25, Warning,
            $"the client has seen zxid 0x{value:x}, which this server does not have yet"),

        CloseReason.MalformedRequest => new(766, Warning, "it sent a truncated or malformed request"),
        CloseReason.UnknownOperation => new(767, Warning, $"it sent a request with the unsupported opcode {value}"),
        CloseReason.RequestTooLong when ProtocolOf(value) is { } protocol =>
            Refusal($"it speaks {protocol}, but this port accepts only the ZooKeeper protocol"),
        CloseReason.RequestTooLong => new(72, Warning,
            $"its request has {value} bytes, and jute.maxbuffer allows {maxFrame}"),
        CloseReason.LoginFailed => new(768, Debug, "the client has failed to log in"),
        CloseReason.UserRevoked => new(769, Information,
            "a configuration reload has removed the client's user, or changed that user's password"),

        CloseReason.NotServing => new(770, Information, "this server has no leader, so it is not serving clients"),
        CloseReason.NoLease => new(771, Debug, "this server has lost contact with the quorum"),
        CloseReason.Election => new(772, Debug, "the connection could not be kept open during a leader election"),
        CloseReason.ReadOnly => new(773, Information,
            "this server is read-only, and the client needs a read-write server"),
        CloseReason.DiskFull => new(774, Information, "this server's disk is full"),
        CloseReason.Stopping => new(775, Debug, "this server is stopping"),
        CloseReason.Shed => new(776, Debug, "an operator has asked this server to shed connections"),
        CloseReason.InheritanceEnded => new(783, Debug, "the client relies on a path that inheritAcls has lost"),
        CloseReason.Throttled => new(91, Warning,
            "the rate of new and resumed sessions exceeds what connection_throttle_tokens allows"),

        CloseReason.SessionsFull => Full("the memory for sessions is used up; see docs/operate/memory.md"),
        CloseReason.ConnectionsFull => Full(NoMemory),
        CloseReason.ShedForMemory => new(777, Debug, NoMemory),
        CloseReason.TooManyWatches => new(460, Warning,
            $"watches exceed their memory limit of {value >> 20} MB. This client was disconnected because "
            + "it has most of the watches"),
        CloseReason.RepliesOverLimit => Unread(value, "and the unsent replies of all clients exceed their limit"),
        CloseReason.NoMemoryForReplies => Unread(value, "and there is no memory to keep them"),
        CloseReason.StalledReader => Unread(value, "and other clients need the memory"),
        CloseReason.UnfinishedRequest => new(670, Warning,
            "the client has stopped sending in the middle of a large request, and its buffer is needed for other "
            + "requests"),
        CloseReason.NoMemoryForRequest => new(752, Warning, $"its request needs a buffer, but {NoMemory}"),

        CloseReason.TooManyConnections or CloseReason.TlsFailed => Refusal(detail),
        CloseReason.NoFileDescriptors => new(778, Debug, "nearly all file descriptors are in use"),
        CloseReason.NoMemoryForSocket => Refusal(NoMemory),
        CloseReason.TlsRequired => Refusal(
            "it connected without TLS, but this port accepts only TLS (secureClientPort)"),
        CloseReason.InvalidRecord => new(781, Warning, "it sent a corrupt TLS record, or a fatal TLS alert"),
        CloseReason.UnreadCommand => new(779, Information,
            "it did not read the reply to its four-letter word within nio.sessionlessCnxnTimeout"),
    };

    private static CloseMessage Refusal(string text) => new(RefusalId, Warning, text);

    private static CloseMessage Full(string text) => new(680, Warning, text);

    private static CloseMessage Unread(long bytes, string limit) =>
        new(17, Warning, $"the client does not read replies fast enough: {bytes} bytes are unsent, {limit}");

    // The lengths that HTTP and TLS clients appear to send: their first four bytes, read as a number.
    private static string? ProtocolOf(long length)
    {
        Span<byte> first = stackalloc byte[4];
        BinaryPrimitives.WriteUInt32BigEndian(first, (uint)length);
        if (first is [0x16, 3, ..])
            return "TLS";
        return Encoding.Latin1.GetString(first) is "GET " or "POST" or "HEAD" or "PUT " or "PRI " ? "HTTP" : null;
    }
}

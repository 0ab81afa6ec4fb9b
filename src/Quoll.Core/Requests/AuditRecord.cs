using Quoll.Core.Access;
using Quoll.Protocol;

namespace Quoll.Core.Requests;

/// <summary>A finished operation as plain data, from which the host writes a line of the audit log.</summary>
/// <param name="Op">
/// The operation. <see cref="OpCode.Auth"/> stands for a failed authentication, and <see cref="OpCode.CloseSession"/> for the deletion of
/// an ephemeral znode whose session has ended. <see cref="OpCode.Maintain"/> stands for an operator's
/// <see cref="Command"/>, or without one for an operator's end of a session.
/// </param>
/// <param name="SessionId">The client's session, or the one that an operator ends.</param>
internal sealed record AuditRecord(OpCode Op, long SessionId)
{
    /// <summary>The client's address; null if the server itself acted.</summary>
    public string? Address { get; init; }

    public ProvedIdentity[] Identities { get; init; } = [];

    /// <summary>In UTF-8. For a successful create, the path of the new znode; null if the operation has no path.</summary>
    public byte[]? Path { get; init; }

    /// <summary>The requested kind of znode; null if the operation creates none.</summary>
    public CreateMode? Mode { get; init; }

    /// <summary>The encoded entries of the new access control list, as the client sent them; null if the operation sets none.</summary>
    public byte[]? Acl { get; init; }

    public ErrorCode Error { get; init; }

    /// <summary>The name of an operator's command, such as <c>handOver</c>; null for other operations.</summary>
    public string? Command { get; init; }

    /// <summary>Null unless the operation is a failed login.</summary>
    public LoginFault? Login { get; init; }
}

/// <summary>A failed login.</summary>
/// <param name="Scheme">The scheme that the client tried, or those that it had to use.</param>
/// <param name="User">The user that it claimed to be; null if it named none.</param>
/// <param name="Why">The reason, for people.</param>
internal sealed record LoginFault(string Scheme, string? User, string Why);

/// <summary>A change in progress that the audit log will record.</summary>
/// <param name="Record">The record as it will be if the change fails, except for the error.</param>
/// <param name="PartModes">For a multi, the kind of znode that each part creates.</param>
internal sealed record AuditedRequest(AuditRecord Record, CreateMode?[] PartModes);

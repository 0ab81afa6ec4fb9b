namespace Quoll.Core.Requests;

/// <summary>The clients whose changes the audit log records. Each log also records the commands of operators.</summary>
internal enum AuditScope
{
    /// <summary>The server writes no audit log.</summary>
    None,

    /// <summary>Only superusers (<c>audit.superusers</c>).</summary>
    Superusers,

    /// <summary>All clients, and the server when it deletes ephemeral znodes (<c>audit.enable</c>).</summary>
    All,
}

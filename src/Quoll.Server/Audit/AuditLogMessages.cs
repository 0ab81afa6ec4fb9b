using Microsoft.Extensions.Logging;

namespace Quoll.Server.Audit;

/// <summary>The server's log messages about its audit log.</summary>
internal static partial class AuditLogMessages
{
    [LoggerMessage(110, LogLevel.Error, "can't write the audit log {File}: {Reason}. {Consequence}")]
    public static partial void AuditNotWritten(this ILogger logger, string file, string reason, string consequence);

    [LoggerMessage(111, LogLevel.Error, "the audit log {File} lacks {Count} entries: they were dropped while its queue was full")]
    public static partial void AuditDropped(this ILogger logger, string file, long count);

    [LoggerMessage(112, LogLevel.Error,
        "the audit log {File} lacks {Count} entries: they could not be written before the server stopped")]
    public static partial void AuditIncomplete(this ILogger logger, string file, long count);
}

using Microsoft.Extensions.Logging;

namespace Quoll.Server.Tls;

internal static partial class TlsLogMessages
{
    [LoggerMessage(201, LogLevel.Information, "the files of {Prefix}* have changed: new connections use the new certificates")]
    public static partial void CertificatesChanged(this ILogger logger, string prefix);

    [LoggerMessage(202, LogLevel.Error, "{Fault}. The server continues with its current certificates")]
    public static partial void CertificatesNotUsed(this ILogger logger, string fault);

    [LoggerMessage(203, LogLevel.Warning, "{Warning}")]
    public static partial void CertificateWarning(this ILogger logger, string warning);

    [LoggerMessage(204, LogLevel.Warning,
        "a certificate in the key store or trust store of {Prefix}* expires on {Date}, in {Days} days")]
    public static partial void CertificateExpires(this ILogger logger, string prefix, string date, int days);

    [LoggerMessage(205, LogLevel.Information, "the server at {Peer} has connected without TLS")]
    public static partial void PlainPeer(this ILogger logger, string peer);

    [LoggerMessage(291, LogLevel.Warning, "cannot check for revoked certificates: {Fault}")]
    public static partial void AuthorityNotAsked(this ILogger logger, string fault);

    [LoggerMessage(292, LogLevel.Warning,
        "section {Section} of the JAAS file: a trial login with these credentials failed: {Reason}")]
    public static partial void TrialLoginFailed(this ILogger logger, string section, string reason);

    [LoggerMessage(873, LogLevel.Information,
        "revokedCertificatesFile has changed. Listed subjects: {Count}; closed connections: {Closed} ({Subjects})")]
    public static partial void RevokedListChanged(this ILogger logger, int count, int closed, string subjects);

    [LoggerMessage(874, LogLevel.Warning,
        "revokedCertificatesFile has lost {Count} of its lines, so these certificates are accepted again: {Lines}")]
    public static partial void RevokedLinesDropped(this ILogger logger, int count, string lines);

    [LoggerMessage(875, LogLevel.Error, "{Fault}. The server continues with its current list")]
    public static partial void RevokedListNotUsed(this ILogger logger, string fault);

    [LoggerMessage(876, LogLevel.Warning,
        "clients are connected with certificates that expire within 14 days: {Subjects}. Renew them, and reconnect "
        + "those clients")]
    public static partial void ConnectedCertificatesExpire(this ILogger logger, string subjects);
}

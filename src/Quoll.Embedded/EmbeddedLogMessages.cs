using Microsoft.Extensions.Logging;

namespace Quoll.Embedded;

internal static partial class EmbeddedLogMessages
{
    public const string Category = "Quoll.Server";

    [LoggerMessage(900, LogLevel.Critical, "the embedded server has ended, and stops the application: {Reason}")]
    public static partial void StopsHost(this ILogger logger, string reason, Exception? exception);

    [LoggerMessage(901, LogLevel.Error,
        "the embedded server has not stopped within {Seconds} s. "
        + "Its data directory stays locked until the process ends")]
    public static partial void NotStopped(this ILogger logger, double seconds);
}

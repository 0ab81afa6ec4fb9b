using Microsoft.Extensions.Logging;

namespace Quoll.Server.Config;

/// <summary>Logs the settings that differ from their defaults, with their origins.</summary>
internal static partial class UnusualSettings
{
    public static void Log(ServerConfig config, ILogger logger)
    {
        foreach (var line in Describe(config))
            logger.Settings(line);
    }

    /// <summary>One line for each source.</summary>
    public static IEnumerable<string> Describe(ServerConfig config) =>
        from setting in config.Given
        let key = ConfigKeys.Find(setting.Key)
        where key is { Support: KeySupport.Supported } && setting.Value != key.Default
        where setting.IsJavaProperty || !key.IsUsual
        let shown = key.Secret ? $"{setting.Key}=(hidden)" : $"{setting.Key}={setting.Value}"
        group setting.Line is { } line ? $"{shown} (line {line})" : shown by setting.File ?? "--set" into source
        select $"settings from {source.Key}: {string.Join(", ", source)}";

    [LoggerMessage(440, LogLevel.Information, "{Description}")]
    private static partial void Settings(this ILogger logger, string description);
}

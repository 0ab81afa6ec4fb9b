namespace Quoll.Server.Config;

/// <summary>
/// Gives the empty values that templates leave the meaning that they have for Apache's server. Such a value remains an
/// error where Apache's server refuses it, too, or where it would let somebody in, as with <c>enforce.auth.enabled</c>
/// and <c>ssl.hostnameVerification</c>.
/// </summary>
internal static class EmptyValues
{
    /// <summary>True for an empty value that would be an error, in a place where Apache's server ignores it.</summary>
    public static bool IsIgnored(Setting setting) =>
        setting is { Value: "", Standing: Standing.IgnoredByApache } && KeyTraits.IsProtective(setting.Key)
        && IsUnusable(setting);

    /// <summary>True for a value that is invalid as written, and for empty rules, which would rename users.</summary>
    public static bool IsUnusable(Setting setting) => setting is { Key: "security.auth_to_local", Value: "" }
        || ConfigKeys.Find(setting.Key)?.Apply(new ServerConfig(), setting.Value) is null;

    /// <summary>Replaces or removes the empty values among the chosen settings, and warns of each.</summary>
    public static IEnumerable<Setting> Interpret(List<Setting> chosen, ConfigReport report)
    {
        var hasMetrics = chosen.Exists(setting => setting.Key == "metricsProvider.className"
            && setting.Value.EndsWith(AdminKeys.Prometheus, StringComparison.Ordinal));
        foreach (var setting in chosen)
        {
            var meaning = setting.Value.Length == 0 ? ConfigKeys.Find(setting.Key)?.Empty : null;
            if (meaning == EmptyValue.Unset || (meaning == EmptyValue.UnsetWithoutPrometheus && !hasMetrics))
            {
                report.Warn(setting, $"{setting.Key} is empty, and counts as not set");
                if (OwnDefault(setting.Key, report) is { } fallback)
                    yield return fallback;
            }
            else if (meaning is EmptyValue.False or EmptyValue.Loopback)
            {
                var value = meaning == EmptyValue.False ? "false" : "127.0.0.1";
                report.Warn(setting, $"{setting.Key} is empty, which means {value}, as on Apache's server");
                yield return setting with { Value = value };
            }
            else
            {
                yield return setting;
            }
        }
    }

    // An embedded server has defaults of its own, which the empty value has displaced.
    private static Setting? OwnDefault(string key, ConfigReport report) => report.Stated.FirstOrDefault(
        setting => setting is { Standing: Standing.Fallback, IsJavaProperty: false } && setting.Key == key);
}

namespace Quoll.Server.Config;

/// <summary>
/// Chooses the setting of each key: the last one of the highest <see cref="Standing"/>. Reports those whose effect
/// could surprise the operator. That is an error only if a protective setting is in doubt.
/// </summary>
/// <param name="report">Has the stated settings, and receives the problems.</param>
/// <param name="isTool">A tool serves nobody, so it only warns, and may assume protective settings.</param>
internal sealed class Precedence(ConfigReport report, bool isTool)
{
    /// <summary>Lowers the standing of a setting if Apache's server ignores it in this place or spelling.</summary>
    public static Setting AsWritten(Setting setting, string name)
    {
        var (key, source) = (setting.Key, KeyTraits.SourceOf(setting.Key));
        var isRead = (source, setting.IsJavaProperty) switch
        {
            (ApacheSource.QuollOnly, _) => true,
            (ApacheSource.FileOnly, true) or (ApacheSource.FlagOnly, false) => false,
            (ApacheSource.FileOrFlag, true) => name == $"zookeeper.{key}" || name == "fsync.warningthresholdms",
            _ => name == key,
        };
        var right = source == ApacheSource.FlagOnly ? $"-D{key}=... in SERVER_JVMFLAGS" : $"{key}=... in zoo.cfg";
        return isRead ? setting : setting.As(Standing.IgnoredByApache,
            $"Apache's server ignores it as written here. For both Quoll and Apache to use this value, write {right}");
    }

    public List<Setting> Choose()
    {
        var chosen = new Dictionary<string, Setting>(StringComparer.Ordinal);
        foreach (var setting in report.Stated.Where(CanApply).OrderBy(RankOf))
        {
            var replacesLine = chosen.GetValueOrDefault(setting.Key) is { IsJavaProperty: false };
            if (!replacesLine || !IsInvalidFlag(setting))
                chosen[setting.Key] = setting;
        }

        PreferLargerBuffer(chosen);
        var surprises = report.Stated.Where(each => each.Reason is not null)
            .Where(each => Surprises(each, chosen.GetValueOrDefault(each.Key)));
        foreach (var setting in surprises.DistinctBy(each => (each.Key, each.Value, each.Standing)))
            Explain(setting, chosen.GetValueOrDefault(setting.Key));
        return [.. report.Stated.Where(setting => ReferenceEquals(chosen.GetValueOrDefault(setting.Key), setting))];
    }

    // A member keeps the flag's limit: it must not commit what Apache's servers with the same files cannot read.
    private void PreferLargerBuffer(Dictionary<string, Setting> chosen)
    {
        const string Key = "jute.maxbuffer";
        var mayHaveOthers = chosen.Keys.Count(key => key.StartsWith("server.", StringComparison.Ordinal)) > 1
            || chosen.ContainsKey("dynamicConfigFile") || chosen.GetValueOrDefault("reconfigEnabled")?.Value == "true";
        if (mayHaveOthers || chosen.GetValueOrDefault(Key) is not { IsJavaProperty: true } flag)
            return;
        var line = report.Stated.LastOrDefault(each => each is { Key: Key, IsJavaProperty: false } && CanApply(each));
        if (line is not null && SizeOf(line) > SizeOf(flag))
        {
            chosen[Key] = line;
            report.Warn(flag,
                $"this {Key} flag has no effect: {line.File} sets a larger value, which a standalone server uses");
        }

        static int? SizeOf(Setting at) => ConfigKeys.Find(Key)!.Apply(new ServerConfig(), at.Value)?.Limits.MaxFrame;
    }

    private static bool IsInvalidFlag(Setting at) => at.IsJavaProperty && EmptyValues.IsUnusable(at);

    // An assumed flag keeps its place among the other flags.
    private static Standing RankOf(Setting at) => at.Standing is Standing.Doubtful ? Standing.Certain : at.Standing;

    private bool CanApply(Setting setting) => setting switch
    {
        { Standing: Standing.Certain } => true,
        { Standing: < Standing.Fallback } or { Key: "skipACL" or "forceSync" } => false,
        { Standing: not Standing.Doubtful } => !EmptyValues.IsIgnored(setting),
        _ when setting.Value.AsSpan().ContainsAny(ShellWords.Unknown, '$') => false,
        _ => isTool || !KeyTraits.IsProtective(setting.Key),
    };

    private static bool Surprises(Setting setting, Setting? chosen)
    {
        if (ConfigKeys.Find(setting.Key) is not { } key)
            return EnsembleLines.IsOne(setting.Key);
        if (key.AsksForNothing(setting.Value))
            return false;
        if (ReferenceEquals(setting, chosen))
            return key.Support == KeySupport.Supported && (setting.Value != key.Default || setting.IsJavaProperty);
        var inForce = chosen?.Value ?? key.Default;
        return setting.Value != inForce && setting switch
        {
            { Standing: Standing.Fallback } => chosen is null,
            { Standing: Standing.Doubtful } => chosen is not { IsJavaProperty: false },

            // A line with the default may be older than the flag that was meant to replace it.
            { Standing: < Standing.Fallback, IsJavaProperty: true } => inForce == key.Default,
            _ => true,
        };
    }

    private void Explain(Setting setting, Setting? chosen)
    {
        var applies = ReferenceEquals(setting, chosen);
        var unused = chosen is null
            ? "has no effect:"
            : "is set more than once. This setting has no effect because the one in "
                + $"{chosen.File ?? "--set"} applies. Also,";
        var message = $"{setting.Key} {(applies ? "is applied by Quoll, but" : unused)} {setting.Reason}";
        report.Add(setting, message, isError: !isTool && IsDangerous(setting));
    }

    private static bool IsDangerous(Setting setting) => setting.Standing switch
    {
        Standing.Doubtful => KeyTraits.IsProtective(setting.Key),
        Standing.Missed when setting.Key == SaslKeys.LoginFile => HasUsersOfServer(setting.Value),
        Standing.Missed => KeyTraits.IsGuard(setting.Key),
        _ => false,
    };

    // On a machine with Kafka's broker, the same variables name the broker's JAAS file.
    private static bool HasUsersOfServer(string value) =>
        SaslKeys.PathOf(value) is { } path && JaasFile.Read(path, new ConfigReport()) is { } file
        && (file.Sections.ContainsKey("Server") || file.Sections.ContainsKey("QuorumServer"));
}

namespace Quoll.Server.Config;

/// <summary>
/// Settings that the operator may expect, but that the server cannot take. The server refuses to start rather than guess, unless the
/// configuration file settles the key.
/// </summary>
internal sealed class DoubtfulSettings
{
    /// <summary>The beginnings of the keys that keep somebody out.</summary>
    private static readonly string[] Guards =
    [
        "enforce.auth.", SaslKeys.Required, "authProvider.", SaslKeys.LoginFile, "quorum.auth.", "ssl", "fips-mode", "audit.enable",
        "DigestAuthenticationProvider.enabled", "clientPortAddress", "secureClientPortAddress", "admin.enableServer",
        "admin.serverAddress", "admin.forceHttps", "admin.needClientAuth", "admin.snapshot.", "admin.console", "admin.rateLimiter",
        "admin.restore.", "metricsProvider.ssl.", "metricsProvider.httpsPort", "metricsProvider.httpHost", "sessionSecret",
    ];

    private readonly List<Setting> _unevaluated = [];
    private readonly HashSet<string?> _filesOfFlags = [];
    private readonly List<(Setting Setting, string Reason, bool MayBeServers)> _ignored = [];
    private readonly List<ConfigProblem> _problems = [];
    private readonly Dictionary<string, Setting> _expectedLines = [];

    /// <summary>The unevaluated settings that have a complete value. A tool can assume them: it serves nobody.</summary>
    public IEnumerable<Setting> Assumable => _unevaluated.Where(setting =>
        setting.Key != "skipACL" && !setting.Value.AsSpan().ContainsAny(ShellWords.Unknown, '$')
        && ConfigKeys.Find(setting.Key) is { Support: KeySupport.Supported });

    /// <summary>Adds a setting that depends on a condition or on a command.</summary>
    public void AddUnevaluated(Setting setting) => _unevaluated.Add(setting);

    /// <summary>Adds the settings in the commands of scripts, and the files that could not be read.</summary>
    public void AddUnevaluated(ShellVariables variables)
    {
        variables.Unevaluated.ForEach(AddMentioned);
        _problems.AddRange(variables.Unread);
    }

    /// <summary>Adds the settings in a file of flags for Java.</summary>
    public void AddFile(string path, ShellText origin)
    {
        var read = new ConfigReport();
        _filesOfFlags.Add(path);
        if (path.Contains(ShellWords.Unknown, StringComparison.Ordinal) || path.Contains('\0', StringComparison.Ordinal))
            AddUnknown("the name of a file with flags", origin);
        else if (ServerConfigReader.ReadBytes(path, read) is { } bytes)
        {
            var lines = ZooCfgFile.Decode(bytes).Split('\n').Where(line => !line.TrimStart().StartsWith('#'));
            AddMentioned(new ShellText(string.Join('\n', lines), path));
        }

        _problems.AddRange(read.Errors);
    }

    /// <summary>Adds a text that could be any setting.</summary>
    public void AddUnknown(string subject, ShellText at)
    {
        var message = $"only a shell can evaluate {subject}. Write it out, or start the server with zkServer.sh";
        _problems.Add(new ConfigProblem(message, null, at.Source, at.Line));
    }

    /// <summary>Adds a setting that has no effect where it stands.</summary>
    public void AddIgnored(Setting setting, string reason, bool mayBeServers = true) => _ignored.Add((setting, reason, mayBeServers));

    /// <summary>Adds a line that a container writes only into a new configuration file.</summary>
    public void AddExpectedLine(Setting setting) => _expectedLines[setting.Key] = setting;

    /// <summary>Reports the settings that would make a difference.</summary>
    /// <param name="report">Has the settings that apply.</param>
    /// <param name="refuses">False if the reader is a tool, which only warns.</param>
    public void Report(ConfigReport report, bool refuses)
    {
        (refuses ? report.Errors : report.Warnings).AddRange(_problems);
        foreach (var setting in _expectedLines.Values.Where(setting => Differs(setting, FirstWord(report.Find(setting.Key)))))
            Add(setting, HasNoEffect(setting, "zoo.cfg exists already"), IsGuard(setting));
        var unevaluated = _unevaluated.Where(setting => Matters(setting, report.Find(setting.Key))).DistinctBy(each => each.Key).ToList();
        foreach (var setting in unevaluated)
            Add(setting, WhyUnevaluated(setting), isError: true);
        foreach (var (setting, reason, mayBeServers) in _ignored.DistinctBy(each => (each.Setting.Key, each.MayBeServers)))
        {
            var isSettled = IsChanged(report.Find(setting.Key)) || unevaluated.Exists(other => other.Key == setting.Key);
            if (!isSettled && Differs(setting, given: null))
                Add(setting, HasNoEffect(setting, reason), mayBeServers && IsGuard(setting));
        }

        void Add(Setting at, string message, bool isError) =>
            (isError && refuses ? report.Errors : report.Warnings).Add(new ConfigProblem(message, at.Key, at.File, at.Line));
    }

    private void AddMentioned(ShellText text) => _unevaluated.AddRange(
        JavaProperties.MentionedIn(text.Text).Where(flag => flag.IsOfZooKeeper).Select(flag => JvmFlags.SettingOf(flag, text)));

    // A blank ends a line of ZOO_CFG_EXTRA. Bitnami's entry point writes the whole value into the file.
    private static Setting? FirstWord(Setting? given) => given is null ? null : given with { Value = given.Value.Split(' ')[0] };

    private static string HasNoEffect(Setting setting, string reason) =>
        $"{setting.Key} has no effect: {reason}. Set it in the configuration file, or remove it";

    private string WhyUnevaluated(Setting setting) => _filesOfFlags.Contains(setting.File)
        ? $"the server takes no flags from a file, such as {setting.Key}. Set it in the configuration file"
        : $"only a shell can tell whether and how {setting.Key} is set here. Set it in the configuration file, "
            + "or start the server with zkServer.sh";

    // A line with the default may be older than the setting that was meant to replace it.
    private static bool IsChanged(Setting? given) => given is not null && given.Value != ConfigKeys.Find(given.Key)?.Default;

    // A line of the configuration file wins over a Java property.
    private static bool Matters(Setting property, Setting? given) => given is not { IsJavaProperty: false } && Differs(property, given);

    private static bool Differs(Setting setting, Setting? given)
    {
        if (ConfigKeys.Find(setting.Key) is not { } key)
            return false;
        var value = key.Spelling(setting.Value);
        if (key.Support == KeySupport.Ignored || key.Harmless.Contains(value, StringComparer.OrdinalIgnoreCase))
            return false;
        if (key.Support == KeySupport.Warned && !IsGuard(setting))
            return false;
        return value != (given?.Value ?? key.Default);
    }

    private static bool IsGuard(Setting setting) => setting.Key == SaslKeys.LoginFile
        ? HasUsersOfServer(setting.Value)
        : Array.Exists(Guards, guard => setting.Key.StartsWith(guard, StringComparison.Ordinal));

    // On a machine with Kafka's broker, the same variables name the broker's JAAS file.
    private static bool HasUsersOfServer(string value) =>
        SaslKeys.PathOf(value) is { } path && JaasFile.Read(path, new ConfigReport()) is { } file
        && (file.Sections.ContainsKey("Server") || file.Sections.ContainsKey("QuorumServer"));
}

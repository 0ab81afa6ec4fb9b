using System.Text;

namespace Quoll.Server.Config;

/// <summary>
/// Reads the settings that Apache's server would receive as Java properties: from the environment, and from the scripts beside the
/// configuration. Settings that may or may not reach that server go to <see cref="Doubts"/>.
/// </summary>
internal sealed class JvmFlags
{
    /// <summary>Set by <c>zkEnv.sh</c>: the directory whose scripts bash has read already.</summary>
    private const string Sourced = "QUOLL_SOURCED";

    /// <summary>Set by <c>zkEnv.sh</c>: the flags that the environment had before that.</summary>
    private const string Inherited = "QUOLL_INHERITED_FLAGS";

    /// <summary>Set by the container image: flags that every other source overrides.</summary>
    private const string Defaults = "QUOLL_DEFAULT_FLAGS";

    /// <summary>In the order of Java's command line, on which the last flag counts.</summary>
    private static readonly string[] Variables = ["JAVA_TOOL_OPTIONS", "JDK_JAVA_OPTIONS", "SERVER_JVMFLAGS", "JVMFLAGS", "_JAVA_OPTIONS"];

    /// <summary>The start scripts of Kafka and of distributions pass these to the server; Apache's own script does not.</summary>
    private static readonly string[] OfOtherScripts = ["KAFKA_OPTS", "EXTRA_ARGS", "JAVA_OPTS"];

    private readonly Func<string, string?> _environment;
    private readonly ConfigReport _report;

    /// <param name="configFile">The configuration file; null if there is none.</param>
    /// <param name="environment">Returns the value of an environment variable; null for none.</param>
    /// <param name="report">Receives the warnings.</param>
    public JvmFlags(string? configFile, Func<string, string?> environment, ConfigReport report)
    {
        (_environment, _report) = (environment, report);
        var directory = Path.GetDirectoryName(configFile);
        var variables = new ShellVariables(directory ?? "", environment);
        Keep(Defaults);
        if (directory is not null)
        {
            ReadDebians(directory);
            var isSourced = environment(Sourced) is { Length: > 0 } sourced && Path.GetRelativePath(directory, sourced) == ".";
            foreach (var file in isSourced ? [] : ScriptsIn(directory, "zookeeper-env.sh", "java.env"))
                variables.Read(file);
        }

        Keep(Inherited, "SERVER_JVMFLAGS", "JVMFLAGS");
        foreach (var name in Variables.Where(name => name.EndsWith("JVMFLAGS", StringComparison.Ordinal) || variables.IsExported(name)))
            Take(variables, name);
        DoubtTheRest(variables);
        foreach (var line in ZooCfgFile.Parse(Encoding.UTF8.GetBytes(ExtraLines())).Entries)
            Doubts.AddExpectedLine(new Setting(ConfigKeys.Canonical(line.Key), line.Value, "ZOO_CFG_EXTRA", null));
    }

    /// <summary>The settings that certainly apply; the last one of a key counts.</summary>
    public List<Setting> Settings { get; } = [];

    public DoubtfulSettings Doubts { get; } = new();

    private static IEnumerable<string> ScriptsIn(string directory, params string[] names) =>
        names.Select(name => Path.Combine(directory, name)).Where(File.Exists);

    // A container's entry point writes these lines only into a new zoo.cfg.
    private string ExtraLines() => (_environment("ZOO_CFG_EXTRA") ?? "").Replace(' ', '\n');

    // Debian's service reads the file "environment" alone, and passes JAVA_OPTS. The file /etc/environment is another one.
    private void ReadDebians(string directory)
    {
        if (directory == "/etc")
            return;
        var variables = new ShellVariables(directory, name => Variables.Contains(name) || name == "JAVA_OPTS" ? null : _environment(name));
        foreach (var file in ScriptsIn(directory, "environment"))
            variables.Read(file);
        foreach (var name in Variables.Append("JAVA_OPTS"))
            Take(variables, name);
        Doubts.AddUnevaluated(variables);
    }

    // A script that replaces a variable must not undo the settings of a container or a service. Only skipACL is too dangerous to keep.
    private void Keep(params string[] names)
    {
        foreach (var name in names)
        {
            var source = new ShellText("", name == Inherited ? "SERVER_JVMFLAGS or JVMFLAGS" : name);
            Settings.AddRange(JavaProperties.In(_environment(name) ?? "")
                .Where(flag => flag is { IsOfZooKeeper: true, Value: not null, Key: not "skipACL" } && !IsMember(flag))
                .Select(flag => SettingOf(flag, source)));
        }
    }

    private void Take(ShellVariables variables, string name)
    {
        var flags = variables.ValueOf(name) ?? "";
        foreach (var flag in JavaProperties.In(flags))
            Take(flag, OriginOf(flag.Written, variables, name));
        foreach (var file in JavaProperties.FilesIn(flags))
            Doubts.AddFile(file, OriginOf(file, variables, name));
        if (flags.Split().Any(word => word.StartsWith(ShellWords.Unknown)))
            Doubts.AddUnknown(name, variables.Assigned.FindLast(each => each.Name == name).Value ?? new ShellText("", name));
    }

    private void Take(JavaProperty flag, ShellText origin)
    {
        var setting = SettingOf(flag, origin);
        if (!flag.IsOfZooKeeper)
        {
            if (ConfigKeys.Find(flag.Name) is { Support: KeySupport.Supported })
                Doubts.AddIgnored(setting, $"as a Java property, its name is zookeeper.{flag.Name}");
        }
        else if (flag.Name.Contains(ShellWords.Unknown, StringComparison.Ordinal))
            Doubts.AddUnknown("a Java property", origin);
        else if (flag.Written.AsSpan().ContainsAny(ShellWords.Maybe, ShellWords.Unknown))
            Doubts.AddUnevaluated(setting);
        else if (flag.Value is null)
            Doubts.AddIgnored(setting, "it has no value");
        else if (IsMember(flag))
            _report.Warn(setting, $"{setting.Key} has no effect: the lines server.N belong in the configuration file");
        else if (flag.Name == "com.sun.net.ssl.checkRevocation")
            Settings.InsertRange(0, [setting with { Key = "ssl.crl" }, setting with { Key = "ssl.quorum.crl" }]);
        else
            Settings.Add(setting);
    }

    private void DoubtTheRest(ShellVariables variables)
    {
        Doubts.AddUnevaluated(variables);
        var ofClients = variables.ValueOf("CLIENT_JVMFLAGS") ?? "";
        foreach (var name in variables.Assigned.Select(each => each.Name).Union(OfOtherScripts))
        {
            var mayBeServers = OfOtherScripts.Contains(name) || Variables.Contains(name);
            foreach (var flag in JavaProperties.In(variables.ValueOf(name) ?? "").Where(flag => flag.IsOfZooKeeper))
            {
                var setting = SettingOf(flag, OriginOf(flag.Written, variables, name));
                if (mayBeServers || !ofClients.Contains(flag.Written, StringComparison.Ordinal))
                    Doubts.AddIgnored(setting, $"{name} does not reach the server", mayBeServers);
            }
        }
    }

    private static bool IsMember(JavaProperty flag) => EnsembleLines.IsOne(flag.Key) && ConfigKeys.Find(flag.Key) is null;

    /// <summary>The variable of the environment, or else the first assignment, that has this flag.</summary>
    private ShellText OriginOf(string flag, ShellVariables variables, string name)
    {
        flag = flag.Replace($"{ShellWords.Maybe}", "", StringComparison.Ordinal);
        if (!Has(_environment(name)))
        {
            return variables.Assigned.Where(each => Has(each.Value.Text)).OrderBy(each => each.Name != name).FirstOrDefault().Value
                ?? variables.Assigned.FindLast(each => each.Name == name).Value ?? new ShellText("", name);
        }

        var isFromScript = _environment(Sourced) is not null && name.EndsWith("JVMFLAGS", StringComparison.Ordinal)
            && !Has(_environment(Inherited));
        return new ShellText("", isFromScript ? $"{name} of zookeeper-env.sh or java.env" : name);

        bool Has(string? text) => text?.Contains(flag, StringComparison.Ordinal) == true;
    }

    public static Setting SettingOf(JavaProperty flag, ShellText origin) =>
        new(Unmarked(flag.Key), Unmarked(flag.Value ?? "").Trim(), origin.Source, origin.Line) { IsJavaProperty = true };

    private static string Unmarked(string text) => text.Replace($"{ShellWords.Maybe}", "", StringComparison.Ordinal);
}
